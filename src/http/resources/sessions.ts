/**
 * `/sessions`: signing in to and out of the web UI. API clients send credentials with each request
 * instead. An extension.
 */

import type { Session } from "#api/users.ts";
import type { Principal } from "#auth/permissions.ts";
import type { OpenedSession } from "#auth/sessions.ts";
import { ApiError } from "../errors.ts";
import { checkedLogin } from "../middleware/authenticate.ts";
import { pageSessions, sessionCookie } from "../middleware/page-session.ts";
import { jsonResponse, noContent } from "../response.ts";
import { route } from "../route.ts";
import type { HttpServices } from "../services.ts";

export const sessions = [
  route("GET /sessions", ({ user }, { settings }) => sessionJson(user, settings.authEnabled)),
  route(
    "POST /sessions",
    async (call, services) => {
      const { name, password } = call.body;
      const opened = await checkedLogin(name, () =>
        usersOf(services).signIn(name, password, call.sender()),
      );
      const response = jsonResponse(sessionJson(opened.user, true));
      // The new cookie replaces one of the same scope. One of the other scope would compete with it.
      const others = pageSessions(call.request, services).filter(
        ({ scope }) => scope !== opened.scope,
      );
      await closeSessions(others, call.request, response, services);
      response.headers.append("Set-Cookie", sessionCookie(call.request, opened, services));
      return response;
    },
    {
      invalid: "invalid json: ",
      mismatch: "must specify name and password",
      exactKeys: true,
      before: (_, services) => usersOf(services),
    },
  ),
  route("DELETE /sessions", async ({ request }, services) => {
    const response = noContent();
    await closeSessions(pageSessions(request, services), request, response, services);
    return response;
  }),
];

/** Ends the sessions and deletes their cookies. */
async function closeSessions(
  sessions: readonly OpenedSession[],
  request: Request,
  { headers }: Response,
  services: HttpServices,
): Promise<void> {
  for (const { scope, token } of sessions) {
    await services.users?.sessions.close(token);
    headers.append("Set-Cookie", sessionCookie(request, { scope, token: "" }, services));
  }
}

function sessionJson({ name, isAdmin, permissions }: Principal, authentication: boolean): Session {
  return {
    name: authentication ? name : "",
    type: isAdmin ? "admin" : "normal",
    permissions,
    authentication,
  };
}

function usersOf({ users }: HttpServices) {
  if (users === undefined) throw new ApiError(501, "users are not available yet");
  return users;
}
