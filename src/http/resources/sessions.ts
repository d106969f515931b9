/**
 * `/sessions`: signing in to and out of the web UI. API clients send credentials with each request
 * instead. An extension.
 */

import type { Session } from "#api/users.ts";
import type { Principal } from "#auth/permissions.ts";
import { ApiError } from "../errors.ts";
import { login } from "../middleware/authenticate.ts";
import { pageToken, sessionCookie } from "../middleware/page-session.ts";
import { jsonResponse, noContent } from "../response.ts";
import { route } from "../route.ts";
import type { HttpServices } from "../services.ts";

export const sessions = [
  route("GET /sessions", ({ user }, { settings }) => sessionJson(user, settings.authEnabled)),
  route(
    "POST /sessions",
    async (call, services) => {
      const { name } = call.body;
      const requester = { address: call.sender(), isLocal: () => false, isWrite: false };
      const user = await login(call.body, requester, services);
      const response = jsonResponse(sessionJson(user, true));
      const token = usersOf(services).openSession(name);
      response.headers.append("Set-Cookie", sessionCookie(call.request, token, services));
      return response;
    },
    {
      invalid: "invalid json: ",
      mismatch: "must specify name and password",
      exactKeys: true,
      before: (_, services) => usersOf(services),
    },
  ),
  route("DELETE /sessions", ({ request }, services) => {
    services.users?.closeSession(pageToken(request, services) ?? "");
    const response = noContent();
    response.headers.append("Set-Cookie", sessionCookie(request, "", services));
    return response;
  }),
];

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
