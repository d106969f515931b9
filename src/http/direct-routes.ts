/**
 * A fast path that bypasses the router for writes.
 *
 * Writes are small and frequent, and each client always uses the same URL, so parsed URLs are
 * cached. Only exact path matches take this path.
 */

import { DIRECT_URL_LENGTH_MAX, DIRECT_URLS_MAX } from "./limits.ts";
import { type RequestPath, requestPath, stableUri } from "./middleware/request-path.ts";
import { pathsOf, type Route } from "./route.ts";

/** The parsed URL of a write. It is shared between requests and must not be modified. */
export interface DirectMatch {
  readonly route: Route;
  readonly target: RequestPath;
  readonly query: URLSearchParams;
  /** See `RouteRequest.uri`. */
  readonly uri: string;
}

export class DirectRoutes {
  readonly #routes: ReadonlyMap<string, Route>;
  readonly #cache = new Map<string, DirectMatch>();

  /** All of these routes use POST. */
  constructor(routes: readonly Route[]) {
    this.#routes = new Map(
      routes.flatMap((route) => pathsOf(route).map((path): [string, Route] => [path, route])),
    );
  }

  find({ method, url }: Request): DirectMatch | undefined {
    if (method !== "POST") return undefined;
    return this.#cache.get(url) ?? this.#parse(url);
  }

  #parse(url: string): DirectMatch | undefined {
    if (url.length > DIRECT_URL_LENGTH_MAX) return undefined;
    const target = requestPath(url);
    const route = this.#routes.get(target.path);
    if (route === undefined) return undefined;
    const query = new URLSearchParams(target.query);
    const direct = { route, target, query, uri: stableUri(target) };
    // Never cache a URL that contains a password.
    if (query.has("p")) return direct;
    // There are few real clients, so clearing costs each of them only one more parse.
    if (this.#cache.size >= DIRECT_URLS_MAX) this.#cache.clear();
    this.#cache.set(url, direct);
    return direct;
  }
}
