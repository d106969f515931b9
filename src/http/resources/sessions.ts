/** `/sessions`: people sign in at the web pages, and out. Programs send their credentials with each request instead. Ours. */

import { Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import type { Principal } from "#auth/permissions.ts";
import { ApiError, badRequest } from "../errors.ts";
import { login } from "../middleware/authenticate.ts";
import { readJson } from "../middleware/body.ts";
import { pageToken, sessionCookie } from "../middleware/page-session.ts";
import { answerJson, answerNothing } from "../response.ts";
import { type Call, defineResource } from "../route.ts";
import type { HttpServices } from "../services.ts";

const SessionBody = Type.Object({ name: Type.String(), password: Type.String() });

export const sessions = defineResource({
  name: "sessions",
  doc: "Sessions of the web pages.",
  routes: [
    {
      method: "GET",
      path: "/sessions",
      summary: "Shows the user of the request, with the permissions.",
      answers: {
        200: '{"name", "type", "permissions", "authentication": whether the server wants any}; no name where it wants none, or has not been told who is asking',
      },
      answer: showSession,
    },
    {
      method: "POST",
      path: "/sessions",
      summary: "Signs a web page in. The answer has a cookie for its further requests.",
      body: SessionBody,
      answers: { 200: "as GET gives it", 400: "error", 401: "error", 501: "there are no users" },
      answer: openSession,
    },
    {
      method: "DELETE",
      path: "/sessions",
      summary: "Signs the web page out.",
      answers: { 204: "signed out" },
      answer: closeSession,
    },
  ],
});

function showSession({ user }: Call, { settings }: HttpServices): Response {
  return answerJson(sessionJson(user, settings.authEnabled));
}

function sessionJson({ name, isAdmin, permissions }: Principal, authentication: boolean): unknown {
  return {
    name: authentication ? name : "",
    type: isAdmin ? "admin" : "normal",
    permissions,
    authentication,
  };
}

async function openSession(call: Call, services: HttpServices): Promise<Response> {
  const { users } = services;
  if (users === undefined) throw new ApiError(501, "users are not available yet");
  const body = await readJson(call.request);
  if (!body.ok) throw badRequest(`invalid json: ${body.error}`);
  if (!Value.Check(SessionBody, body.value)) throw badRequest("must specify name and password");
  const { name } = body.value;
  const asker = { address: call.sender(), isLocal: () => false, isWrite: false };
  const user = await login(body.value, asker, services);
  const response = answerJson(sessionJson(user, true));
  const token = users.openSession(name);
  response.headers.append("Set-Cookie", sessionCookie(call.request, token, services));
  return response;
}

function closeSession({ request }: Call, services: HttpServices): Response {
  services.users?.closeSession(pageToken(request, services) ?? "");
  const response = answerNothing();
  response.headers.append("Set-Cookie", sessionCookie(request, "", services));
  return response;
}
