/**
 * The session cookie of the web UI. It is HttpOnly and SameSite=Strict.
 *
 * As CSRF protection, the cookie counts only together with a custom header. Another origin, even
 * another port on this host, cannot send that header without a preflight, which is rejected.
 */

import type { Principal } from "#auth/permissions.ts";
import type { OpenedSession } from "#auth/sessions.ts";
import type { HttpServices } from "../services.ts";

/** The web UI sends this with every request (`src/ui/api/api.ts`). */
const PAGE_HEADER = "X-Kapacitor-Page";

/** Cookies are shared across the ports of a host, so each cluster and member has its own name. */
function cookieName(scope: OpenedSession["scope"], { identity }: HttpServices): string {
  return `kapacitor-${(scope === "cluster" ? identity.clusterId() : identity.serverId).slice(0, 8)}`;
}

/** The sessions that a web UI request presents, valid or not. */
export function pageSessions(
  { headers }: Request,
  services: HttpServices,
): readonly OpenedSession[] {
  if (!headers.has(PAGE_HEADER)) return [];
  const cookies = new Bun.CookieMap(headers.get("cookie") ?? "");
  return (["local", "cluster"] as const).flatMap((scope) => {
    const token = cookies.get(cookieName(scope, services));
    return token ? [{ scope, token }] : [];
  });
}

/** The signed-in user of a web UI request, if any. */
export async function pageUser(
  request: Request,
  services: HttpServices,
): Promise<Principal | undefined> {
  const { users } = services;
  for (const { scope, token } of pageSessions(request, services)) {
    let user = users?.sessionUser(token);
    if (user === undefined && scope === "cluster") {
      // The session may be newer than this member's last contact with the one that opened it.
      await users?.refresh();
      user = users?.sessionUser(token);
    }
    if (user !== undefined) return user;
  }
  return undefined;
}

/**
 * The `Set-Cookie` value. An empty token deletes the cookie. Omitting Path scopes it to the API.
 */
export function sessionCookie(
  request: Request,
  { scope, token }: OpenedSession,
  services: HttpServices,
): string {
  const isSecure =
    request.url.startsWith("https:") || request.headers.get("x-forwarded-proto") === "https";
  const parts = [`${cookieName(scope, services)}=${token}`, "HttpOnly", "SameSite=Strict"];
  if (isSecure) parts.push("Secure");
  if (token === "") parts.push("Max-Age=0");
  return parts.join("; ");
}
