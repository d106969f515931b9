/**
 * `/sessions`: signing in to and out of the web UI. API clients send credentials with each request
 * instead. An extension.
 */

import type { Session } from "#api/users.ts";
import { personOf } from "#auth/author.ts";
import type { Principal } from "#auth/permissions.ts";
import type { OpenedSession } from "#auth/sessions.ts";
import { ApiError } from "../errors.ts";
import { checkedLogin } from "../middleware/authenticate.ts";
import { proxyUser } from "../middleware/forwarded.ts";
import { pageSessions, sessionCookie, signInError } from "../middleware/page-session.ts";
import { jsonResponse, noContent, type Sent } from "../response.ts";
import { type RouteRequest, routesUsing } from "../route.ts";
import type { Services } from "../services.ts";
import { withUsers } from "../user-errors.ts";
import { signOnUrl } from "./oidc.ts";

type Uses = Services<"oncall" | "users">;
const route = routesUsing<Uses>();

export const sessions = [
  route("GET /sessions", ({ user, request, peer }, services) => {
    services.users?.accounts.recordProxyUser(user);
    const session = sessionJson(user, services.settings.authEnabled, services);
    if (user.name !== "") return session;
    const proxied = proxyUser(request, peer, services.settings);
    return { ...session, error: typeof proxied === "string" ? proxied : signInError(request) };
  }),
  route(
    "POST /sessions",
    async (call, services) => {
      const [name, password] = [call.body.name.trim(), call.body.password];
      const opened = await checkedLogin(name, () =>
        usersOf(services).signIn(name, password, call.sender()),
      );
      const response = jsonResponse(sessionJson(opened.user, true, services));
      // The new cookie replaces one of the same scope. One of the other scope would compete with it.
      const others = pageSessions(call.request, services).filter(
        ({ scope }) => scope !== opened.scope,
      );
      await closeSessions(others, call, response, services);
      response.headers.append("Set-Cookie", sessionCookie(call, opened, services));
      return response;
    },
    {
      invalid: "invalid json: ",
      mismatch: "must specify name and password",
      exactKeys: true,
      before: (_, services) => usersOf(services),
    },
  ),
  route(
    "PUT /sessions/password",
    async (call, services) => {
      await withUsers(services, (users) =>
        users.changePassword(call.user.name, call.body, call.sender()),
      );
    },
    { invalid: "invalid json: ", mismatch: "must specify current and password" },
  ),
  route("DELETE /sessions", async (call, services) => {
    const response = noContent();
    await closeSessions(pageSessions(call.request, services), call, response, services);
    return response;
  }),
];

/** Ends the sessions and deletes their cookies. */
async function closeSessions(
  sessions: readonly OpenedSession[],
  call: RouteRequest,
  { headers }: Response,
  services: Uses,
): Promise<void> {
  for (const { scope, token } of sessions) {
    await services.users?.sessions.close(token);
    headers.append("Set-Cookie", sessionCookie(call, { scope, token: "" }, services));
  }
}

function sessionJson(user: Principal, authentication: boolean, services: Uses): Sent<Session> {
  const { oidc } = services.settings;
  return {
    name: authentication ? user.name : "",
    type: user.isAdmin ? "admin" : "normal",
    permissions: user.permissions,
    authentication,
    source: user.external?.source,
    person: personOf(user, services),
    "sign-on": oidc && { name: oidc.name, url: signOnUrl(services) },
  };
}

function usersOf({ users }: Uses) {
  if (users === undefined) throw new ApiError(501, "users are not available yet");
  return users;
}
