/**
 * Keeps out web pages whose own name was pointed at this machine after the browser had loaded them: for the browser, such a
 * page and this server are one site.
 *
 * Without authentication, a browser's request must therefore be for a name that is known to be this server's. Programs may use
 * any name. Names without a dot pass as well: they are of the local network (`kapacitor` among containers, to which Chronograf
 * passes browsers' requests on), and no site on the internet has one.
 */

import { isIP } from "node:net";
import type { Log } from "#lib/log.ts";
import { ApiError } from "../errors.ts";
import { FOREIGN_ORIGINS_LOGGED_MAX } from "../limits.ts";
import type { HttpServices } from "../services.ts";
import type { ForeignPages } from "./csrf.ts";

/** In `allowed-hosts`: all. */
const ANY_HOST = "*";

type Known = Pick<HttpServices, "identity" | "settings" | "users">;

export class OwnHosts {
  readonly #services: Known;
  /** Named by the configuration. */
  readonly #known: ReadonlySet<string>;
  readonly #pages: ForeignPages;
  readonly #log: Log;
  readonly #logged = new Set<string>();

  constructor(services: Known, pages: ForeignPages, log: Log) {
    this.#services = services;
    this.#pages = pages;
    this.#log = log;
    const { allowedHosts, publicUrl } = services.settings;
    const reached = hostOf(publicUrl);
    this.#known = new Set([
      ...allowedHosts.map((host) => hostOf(`http://${host}`) ?? host),
      ...(reached === undefined ? [] : [reached]),
    ]);
  }

  /** Throws 403 for a page of a name that is not this server's, and names the line that lets it in. */
  check(request: Request): void {
    if (!isOfBrowser(request) || this.#knowsUsers()) return;
    if (this.#pages.isAllowed(request.headers.get("origin"))) return;
    const host = hostOf(request.url);
    if (host === undefined || this.#isOwn(host)) return;
    const { allowedHosts } = this.#services.settings;
    // The page can read this, and need not learn the other names.
    const line = `allowed-hosts = [${allowedHosts.length > 0 ? "..., " : ""}${JSON.stringify(host)}]`;
    const advice = `if it is a name of this server, write into [http]: ${line}`;
    if (!this.#logged.has(host) && this.#logged.size < FOREIGN_ORIGINS_LOGGED_MAX) {
      this.#logged.add(host);
      this.#log.warn(`a browser's request for an unknown host was refused: ${advice}`, { host });
    }
    throw new ApiError(403, `browsers' requests for the host ${host} are refused: ${advice}`);
  }

  /** A page that comes under another name has none of their passwords, and not the cookie of who is signed in. */
  #knowsUsers(): boolean {
    const { settings, users } = this.#services;
    return settings.authEnabled && users?.hasAdmin() === true;
  }

  #isOwn(host: string): boolean {
    if (!host.includes(".") || isIP(host) !== 0) return true;
    if (this.#known.has(host) || this.#known.has(ANY_HOST)) return true;
    return this.#services.identity.names().some((name) => name.toLowerCase() === host);
  }
}

function isOfBrowser({ headers }: Request): boolean {
  if (headers.has("origin") || headers.has("referer")) return true;
  if (headers.get("user-agent")?.startsWith("Mozilla/") === true) return true;
  // Browsers send all of these headers or none.
  return headers.has("sec-fetch-site") || headers.has("sec-fetch-mode");
}

/** In small letters, without port, and without the dot that ends a whole name; IPv6 in brackets. */
function hostOf(url: string): string | undefined {
  return URL.parse(url)?.hostname.replace(/\.$/, "");
}
