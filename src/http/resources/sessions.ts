/**
 * `/sessions`: signing in to and out of the web UI. API clients send credentials with each request
 * instead. An extension.
 */

import { Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import type { Principal } from "#auth/permissions.ts";
import { ApiError, badRequest } from "../errors.ts";
import { login } from "../middleware/authenticate.ts";
import { readJson } from "../middleware/body.ts";
import { pageToken, sessionCookie } from "../middleware/page-session.ts";
import { jsonResponse, noContent } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

const SessionBody = Type.Object({ name: Type.String(), password: Type.String() });

export const sessions = defineResource({
  name: "sessions",
  doc: "Web UI sessions.",
  routes: [
    {
      method: "GET",
      path: "/sessions",
      summary: "Shows the current user and their permissions.",
      responses: {
        200: '{"name", "type", "permissions", "authentication"}. authentication is true if the server requires credentials. name is empty if it does not, or if nobody is signed in',
      },
      handler: showSession,
    },
    {
      method: "POST",
      path: "/sessions",
      summary: "Signs in to the web UI and sets the session cookie.",
      body: SessionBody,
      responses: {
        200: "the same as for GET",
        400: "error",
        401: "error",
        501: "there are no users",
      },
      handler: openSession,
    },
    {
      method: "DELETE",
      path: "/sessions",
      summary: "Signs out of the web UI.",
      responses: { 204: "signed out" },
      handler: closeSession,
    },
  ],
});

function showSession({ user }: RouteRequest, { settings }: HttpServices): Response {
  return jsonResponse(sessionJson(user, settings.authEnabled));
}

function sessionJson({ name, isAdmin, permissions }: Principal, authentication: boolean): unknown {
  return {
    name: authentication ? name : "",
    type: isAdmin ? "admin" : "normal",
    permissions,
    authentication,
  };
}

async function openSession(call: RouteRequest, services: HttpServices): Promise<Response> {
  const { users } = services;
  if (users === undefined) throw new ApiError(501, "users are not available yet");
  const body = await readJson(call.request);
  if (!body.ok) throw badRequest(`invalid json: ${body.error}`);
  if (!Value.Check(SessionBody, body.value)) throw badRequest("must specify name and password");
  const { name } = body.value;
  const requester = { address: call.sender(), isLocal: () => false, isWrite: false };
  const user = await login(body.value, requester, services);
  const response = jsonResponse(sessionJson(user, true));
  const token = users.openSession(name);
  response.headers.append("Set-Cookie", sessionCookie(call.request, token, services));
  return response;
}

function closeSession({ request }: RouteRequest, services: HttpServices): Response {
  services.users?.closeSession(pageToken(request, services) ?? "");
  const response = noContent();
  response.headers.append("Set-Cookie", sessionCookie(request, "", services));
  return response;
}
