/**
 * Keeps web pages of others away from the API.
 *
 * A page that an operator has open can send requests to any address that the browser reaches, with the operator's rights.
 * Browsers send some requests (plain text, forms) without asking the server first: these are refused when they come from a
 * foreign page. Before all others they ask, and the server says no. Answers can be read by pages of this server and of `[http]
 * allowed-origins`. Programs send no `Origin`, or pass on a browser's with a JSON body, which no page can send unasked.
 */

import type { Log } from "#lib/log.ts";
import { ApiError } from "../errors.ts";
import { FOREIGN_ORIGINS_LOGGED_MAX } from "../limits.ts";

/** In `allowed-origins`: all pages. */
const ANY_ORIGIN = "*";

/** Bodies that a page may send without being allowed to. */
const UNASKED = /^\s*(text\/plain|application\/x-www-form-urlencoded|multipart\/form-data)\b/i;

export class ForeignPages {
  readonly #allowed: ReadonlySet<string>;
  readonly #log: Log;
  readonly #logged = new Set<string>();

  constructor(allowed: readonly string[], log: Log) {
    this.#allowed = new Set(allowed.map((origin) => origin.replace(/\/+$/, "")));
    this.#log = log;
  }

  /** Do the settings let this page use the API? Its origin is null where the browser does not name it. */
  isAllowed(origin: string | null): boolean {
    return this.#allowed.has(ANY_ORIGIN) || (origin !== null && this.#allowed.has(origin));
  }

  /** Throws 403 for what a foreign page must not do. Writes of points are open to all pages, as they always were. */
  check(request: Request, isWrite: boolean): void {
    const origin = this.#foreignOrigin(request);
    if (origin === undefined) return;
    const { method, headers } = request;
    const asks = method === "OPTIONS" && headers.has("access-control-request-method");
    const isUnasked = method === "POST" && !isWrite && isSimple(headers.get("content-type"));
    if (!asks && !isUnasked) return;
    const advice = "add it to [http] allowed-origins if it is yours";
    if (!this.#logged.has(origin) && this.#logged.size < FOREIGN_ORIGINS_LOGGED_MAX) {
      this.#logged.add(origin);
      this.#log.warn(`a request of another site's web page was refused: ${advice}`, { origin });
    }
    throw new ApiError(403, `requests of web pages of ${origin} are refused: ${advice}`);
  }

  /** Lets the page read the answer, unless it is a foreign one. */
  allowReading(request: Request, { headers }: Response): void {
    const origin = request.headers.get("origin");
    if (origin === null || this.#foreignOrigin(request) !== undefined) return;
    headers.set("Access-Control-Allow-Origin", origin);
    headers.set("Vary", "Origin");
    headers.set("Access-Control-Allow-Methods", "DELETE, GET, OPTIONS, POST, PATCH");
    headers.set(
      "Access-Control-Allow-Headers",
      "Accept, Accept-Encoding, Authorization, Content-Length, Content-Type, X-CSRF-Token, X-HTTP-Method-Override",
    );
  }

  /** The page that a browser sent the request for, when it is neither of this server nor allowed. */
  #foreignOrigin({ headers, url }: Request): string | undefined {
    const origin = headers.get("origin");
    if (this.isAllowed(origin)) return undefined;
    // Browsers leave the origin out of some requests, but say this.
    if (origin === null)
      return headers.get("sec-fetch-site") === "cross-site" ? "another site" : undefined;
    return isOwn(origin, url) ? undefined : origin;
  }
}

function isSimple(type: string | null): boolean {
  return type === null || type.trim() === "" || UNASKED.test(type);
}

/** Behind a proxy that ends TLS the scheme differs, so hosts are compared. */
function isOwn(origin: string, url: string): boolean {
  const own = hostOf(url);
  return own !== undefined && own === hostOf(origin);
}

function hostOf(url: string): string | undefined {
  return URL.parse(url.replace(/^https:/, "http:"))?.host;
}
