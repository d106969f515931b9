/**
 * The cookie of a signed-in web page. Scripts cannot read it, and browsers send it only with requests of the same site.
 *
 * It counts only beside a header of our pages. A page of another origin, even of another port of this host, may not send that
 * header without asking first, and is refused; so no foreign page acts with the rights of a signed-in user.
 */

import type { Principal } from "#auth/permissions.ts";
import type { HttpServices } from "../services.ts";

/** Sent by the pages with each request (`src/ui/api/api.ts`). */
const PAGE_HEADER = "X-Kapacitor-Page";

/** Browsers send a cookie to all ports of a host, so each daemon has its own name for it. */
function cookieName({ identity }: HttpServices): string {
  return `kapacitor-${identity.serverId.slice(0, 8)}`;
}

export function pageToken({ headers }: Request, services: HttpServices): string | undefined {
  if (!headers.has(PAGE_HEADER)) return undefined;
  const name = cookieName(services);
  const pairs = (headers.get("cookie") ?? "").split(/;\s*/);
  return pairs.find((pair) => pair.startsWith(`${name}=`))?.slice(name.length + 1);
}

/** The user who is signed in at the page that sends the request; undefined when nobody is. */
export function pageUser(request: Request, services: HttpServices): Principal | undefined {
  const token = pageToken(request, services);
  return token === undefined ? undefined : services.users?.sessionUser(token);
}

/** A header `Set-Cookie`; an empty token takes the cookie away. Without a path, it is sent to this API only. */
export function sessionCookie(request: Request, token: string, services: HttpServices): string {
  const isSecure =
    request.url.startsWith("https:") || request.headers.get("x-forwarded-proto") === "https";
  const parts = [`${cookieName(services)}=${token}`, "HttpOnly", "SameSite=Strict"];
  if (isSecure) parts.push("Secure");
  if (token === "") parts.push("Max-Age=0");
  return parts.join("; ");
}
