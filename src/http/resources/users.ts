/** `/users`: who may use the API. */

import { type Static, Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import type { Principal } from "#auth/permissions.ts";
import { type UserChange, UserError, type UserService } from "#auth/user-service.ts";
import { schemaError } from "#lib/formats/schema-error.ts";
import { compileGlob, type Glob } from "#lib/glob.ts";
import { ApiError, badRequest, failure, unknown } from "../errors.ts";
import { readJson } from "../middleware/body.ts";
import { LIST_QUERY, listItems, readListParams } from "../middleware/list-params.ts";
import { answerJson, answerNothing, link, pathPart } from "../response.ts";
import { type Call, defineResource } from "../route.ts";
import type { HttpServices } from "../services.ts";

const maybeText = Type.Optional(Type.Union([Type.String(), Type.Null()]));

const UserBody = Type.Object({
  name: maybeText,
  password: maybeText,
  type: Type.Optional(
    Type.Union([Type.Literal("normal"), Type.Literal("admin"), Type.Literal(""), Type.Null()]),
  ),
  permissions: Type.Optional(Type.Union([Type.Array(Type.String()), Type.Null()])),
});

export const users = defineResource({
  name: "users",
  doc: "Users and their permissions. Answers 501 where no user store is configured.",
  routes: [
    {
      method: "GET",
      path: "/users",
      summary: "Lists users by name.",
      query: LIST_QUERY,
      answers: { 200: '{"users": […]}', 400: "error" },
      answer: listUsers,
    },
    {
      method: "POST",
      path: "/users",
      summary: "Creates a user.",
      body: UserBody,
      answers: { 200: "the user", 400: "error" },
      answer: createUser,
    },
    {
      method: "GET",
      path: "/users/*",
      summary: "Shows a user.",
      answers: { 200: "the user", 400: "error", 404: "error" },
      answer: getUser,
    },
    {
      method: "PATCH",
      path: "/users/*",
      summary: "Changes a user; what is absent stays.",
      body: UserBody,
      answers: { 200: "the user", 400: "error", 500: "error" },
      answer: updateUser,
    },
    {
      method: "DELETE",
      path: "/users/*",
      summary: "Deletes a user.",
      answers: { 204: "gone, or was never there", 400: "error" },
      answer: deleteUser,
    },
  ],
});

function storeOf(services: HttpServices): UserService {
  if (services.users === undefined)
    throw new ApiError(501, "users are not available: [auth] is not enabled");
  return services.users;
}

function listUsers(call: Call, services: HttpServices): Response {
  const params = readListParams(call.query);
  const glob = readGlob(params.pattern);
  const start = Math.max(0, params.offset);
  const rows = storeOf(services)
    .list()
    .filter((user) => glob(user.name))
    .slice(start, params.limit < 0 ? undefined : start + params.limit);
  return answerJson({
    users: listItems(rows, params, { fields: FIELDS, always: ["link", "name"] }),
  });
}

/** A malformed glob matches nothing, as in the other lists. */
function readGlob(pattern: string): Glob {
  try {
    return compileGlob(pattern);
  } catch {
    return () => false;
  }
}

async function createUser(call: Call, services: HttpServices): Promise<Response> {
  const body = await readBody(call);
  const change = changeOf(body);
  const store = storeOf(services);
  const isUnasked = !store.hasAdmin();
  return answered(async () => {
    const user = await store.create(body.name ?? "", change);
    if (isUnasked) tellOfUnasked(user, call, services);
    return user;
  }, "");
}

/** Logs the sender's address, so that administrators can recognize a user whom they did not create. */
function tellOfUnasked({ name, isAdmin }: Principal, call: Call, { log }: HttpServices): void {
  const what = isAdmin ? "the first administrator" : "a user";
  log.warn(`${name} was made ${what} without a password being asked for`, {
    service: "http",
    from: call.sender(),
  });
}

async function updateUser(call: Call, services: HttpServices): Promise<Response> {
  const name = nameOf(call);
  const change = changeOf(await readBody(call));
  return answered(
    () => storeOf(services).update(name, change),
    "failed to create user: updating user: ",
  );
}

function getUser(call: Call, services: HttpServices): Response {
  const user = storeOf(services).get(nameOf(call));
  if (user === undefined) throw unknown("no user exists");
  return answerJson(userJson(user));
}

async function deleteUser(call: Call, services: HttpServices): Promise<Response> {
  const name = nameOf(call);
  try {
    await storeOf(services).delete(name);
  } catch (error) {
    throw refusal(error, "");
  }
  // Sessions and bearer tokens look up their user on every request; these do not.
  services.joinTokens.revokeIssuedTo(name);
  await services.oncall.calendars.endIssuedTo(name);
  return answerNothing();
}

async function answered(edit: () => Promise<Principal>, missing: string): Promise<Response> {
  try {
    return answerJson(userJson(await edit()));
  } catch (error) {
    throw refusal(error, missing);
  }
}

/** A refused change with its status; `missing` stands before the text of an unknown user. */
function refusal(error: unknown, missing: string): unknown {
  if (!(error instanceof UserError)) return error;
  switch (error.reason) {
    case "invalid":
      return badRequest(error.message);
    case "missing":
      return failure(missing + error.message);
    case "busy":
      return new ApiError(503, error.message);
  }
}

function nameOf(call: Call): string {
  const name = call.params["*"] ?? "";
  if (name === "") throw badRequest("must specify username on path");
  return name;
}

async function readBody(call: Call): Promise<Static<typeof UserBody>> {
  const body = await readJson(call.request, UserBody);
  if (!body.ok) throw badRequest(`invalid JSON: ${body.error}`);
  if (!Value.Check(UserBody, body.value))
    throw badRequest(`invalid JSON: ${schemaError(UserBody, body.value)}`);
  return body.value;
}

function changeOf(body: Static<typeof UserBody>): UserChange {
  const { password, type, permissions } = body;
  return {
    ...(typeof password === "string" ? { password } : {}),
    ...(type === "normal" || type === "admin" ? { type } : {}),
    ...(Array.isArray(permissions) ? { permissions } : {}),
  };
}

const FIELDS = {
  link: (user: Principal) => link(`/users/${pathPart(user.name)}`),
  name: (user: Principal) => user.name,
  type: (user: Principal) => (user.isAdmin ? "admin" : "normal"),
  permissions: (user: Principal) => user.permissions,
} as const;

function userJson(user: Principal): unknown {
  return {
    link: FIELDS.link(user),
    name: user.name,
    type: FIELDS.type(user),
    permissions: user.permissions,
  };
}
