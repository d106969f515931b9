/**
 * Protects against DNS rebinding: a web page whose name is pointed at this server after it has
 * loaded is same-origin for the browser.
 *
 * Without authentication, a browser must therefore use a name that is known to be this server's.
 * Programs may use any name, and so may applications such as Chronograf that proxy the requests of
 * their own pages. Names without a dot always pass, because no site on the internet has one.
 */

import { isIP } from "node:net";
import type { Log } from "#lib/log.ts";
import { ApiError } from "../errors.ts";
import { FOREIGN_ORIGINS_LOGGED_MAX } from "../limits.ts";
import type { HttpServices } from "../services.ts";
import type { ForeignPages } from "./csrf.ts";
import { hasForwardingHeader } from "./local-request.ts";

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
    if (!isOfBrowser(request) || isProxiedForOtherSite(request) || this.#knowsUsers()) return;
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
  // Not `Sec-Fetch-Mode`, which the fetch function of Node.js sends too.
  if (headers.has("sec-fetch-site")) return true;
  const agent = headers.get("user-agent") ?? "";
  return agent.startsWith("Mozilla/") && !PROGRAM_AGENT.test(agent);
}

/** Programs whose user agent starts with `Mozilla/`, like that of a browser. */
const PROGRAM_AGENT = /PowerShell\/|\(compatible;(?! MSIE)/;

/**
 * True when an application passes on a request of its own page. A rebinding page cannot imitate
 * this: its scripts can add a forwarding header but cannot name another site as their origin, and a
 * frame that another site navigates here asks for HTML.
 */
function isProxiedForOtherSite({ headers, url }: Request): boolean {
  if (!hasForwardingHeader(headers) || headers.get("accept")?.includes("text/html")) return false;
  const page = URL.parse(headers.get("origin") ?? headers.get("referer") ?? "");
  const target = URL.parse(url);
  if (page === null || target === null) return false;
  if (hostOf(page.href) !== hostOf(url)) return true;
  // A proxy may drop the port from `Host`, so only two explicit ports can be compared.
  return page.port !== "" && target.port !== "" && page.port !== target.port;
}

/** In small letters, without port, and without the dot that ends a whole name; IPv6 in brackets. */
function hostOf(url: string): string | undefined {
  return URL.parse(url)?.hostname.replace(/\.$/, "");
}
