/**
 * The session cookie of the web UI. It is HttpOnly and SameSite=Strict.
 *
 * As CSRF protection, the cookie counts only together with a custom header. Another origin, even
 * another port on this host, cannot send that header without a preflight, which is rejected.
 */

import type { Principal } from "#auth/permissions.ts";
import type { HttpServices } from "../services.ts";

/** The web UI sends this with every request (`src/ui/api/api.ts`). */
const PAGE_HEADER = "X-Kapacitor-Page";

/** Cookies are shared across the ports of a host, so each daemon uses its own name. */
function cookieName({ identity }: HttpServices): string {
  return `kapacitor-${identity.serverId.slice(0, 8)}`;
}

export function pageToken({ headers }: Request, services: HttpServices): string | undefined {
  if (!headers.has(PAGE_HEADER)) return undefined;
  const name = cookieName(services);
  const pairs = (headers.get("cookie") ?? "").split(/;\s*/);
  return pairs.find((pair) => pair.startsWith(`${name}=`))?.slice(name.length + 1);
}

/** The signed-in user of a web UI request, if any. */
export function pageUser(request: Request, services: HttpServices): Principal | undefined {
  const token = pageToken(request, services);
  return token === undefined ? undefined : services.users?.sessionUser(token);
}

/**
 * The `Set-Cookie` value. An empty token deletes the cookie. Omitting Path scopes it to the API.
 */
export function sessionCookie(request: Request, token: string, services: HttpServices): string {
  const isSecure =
    request.url.startsWith("https:") || request.headers.get("x-forwarded-proto") === "https";
  const parts = [`${cookieName(services)}=${token}`, "HttpOnly", "SameSite=Strict"];
  if (isSecure) parts.push("Secure");
  if (token === "") parts.push("Max-Age=0");
  return parts.join("; ");
}
