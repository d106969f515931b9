/** `/users`: API users and their permissions. */

import { type Static, Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import type { Principal } from "#auth/permissions.ts";
import { type UserChange, UserError, type UserService } from "#auth/user-service.ts";
import { schemaError } from "#lib/formats/schema-error.ts";
import { compileGlob, type Glob } from "#lib/glob.ts";
import { ApiError, badRequest, failure, unknown } from "../errors.ts";
import { readJson } from "../middleware/body.ts";
import { LIST_QUERY, listItems, readListParams } from "../middleware/list-params.ts";
import { jsonResponse, link, noContent, pathPart } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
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
  doc: "Users and their permissions. Responds with 501 if [auth] is not enabled.",
  routes: [
    {
      method: "GET",
      path: "/users",
      summary: "Lists users by name.",
      query: LIST_QUERY,
      responses: { 200: '{"users": […]}', 400: "error" },
      handler: listUsers,
    },
    {
      method: "POST",
      path: "/users",
      summary: "Creates a user.",
      body: UserBody,
      responses: { 200: "the user", 400: "error" },
      handler: createUser,
    },
    {
      method: "GET",
      path: "/users/*",
      summary: "Shows a user.",
      responses: { 200: "the user", 400: "error", 404: "error" },
      handler: getUser,
    },
    {
      method: "PATCH",
      path: "/users/*",
      summary: "Updates a user. Omitted properties are left unchanged.",
      body: UserBody,
      responses: { 200: "the user", 400: "error", 500: "error" },
      handler: updateUser,
    },
    {
      method: "DELETE",
      path: "/users/*",
      summary: "Deletes a user.",
      responses: { 204: "deleted, or did not exist", 400: "error" },
      handler: deleteUser,
    },
  ],
});

function storeOf(services: HttpServices): UserService {
  if (services.users === undefined)
    throw new ApiError(
      501,
      "users are not available: [auth] is not enabled",
      "json",
      "auth-disabled",
    );
  return services.users;
}

function listUsers(call: RouteRequest, services: HttpServices): Response {
  const params = readListParams(call.query);
  const glob = readGlob(params.pattern);
  const start = Math.max(0, params.offset);
  const rows = storeOf(services)
    .list()
    .filter((user) => glob(user.name))
    .slice(start, params.limit < 0 ? undefined : start + params.limit);
  return jsonResponse({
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

async function createUser(call: RouteRequest, services: HttpServices): Promise<Response> {
  const body = await readBody(call);
  const change = changeOf(body);
  const store = storeOf(services);
  const isUnauthenticated = !store.hasAdmin();
  return userResponse(async () => {
    const user = await store.create(body.name ?? "", change);
    if (isUnauthenticated) logUnauthenticatedCreation(user, call, services);
    return user;
  }, "");
}

/** Logs the sender's address, so that administrators can recognize a user whom they did not create. */
function logUnauthenticatedCreation(
  { name, isAdmin }: Principal,
  call: RouteRequest,
  { log }: HttpServices,
): void {
  const what = isAdmin ? "the first administrator" : "a user";
  log.warn(`${name} was created as ${what} by an unauthenticated request`, {
    service: "http",
    from: call.sender(),
  });
}

async function updateUser(call: RouteRequest, services: HttpServices): Promise<Response> {
  const name = nameOf(call);
  const change = changeOf(await readBody(call));
  return userResponse(
    () => storeOf(services).update(name, change),
    "failed to create user: updating user: ",
  );
}

function getUser(call: RouteRequest, services: HttpServices): Response {
  const user = storeOf(services).get(nameOf(call));
  if (user === undefined) throw unknown("no user exists");
  return jsonResponse(userJson(user));
}

async function deleteUser(call: RouteRequest, services: HttpServices): Promise<Response> {
  const name = nameOf(call);
  try {
    await storeOf(services).delete(name);
  } catch (error) {
    throw toApiError(error, "");
  }
  // Sessions and bearer tokens look up their user on every request; these do not.
  services.joinTokens.revokeIssuedTo(name);
  await services.oncall.calendars.endIssuedTo(name);
  return noContent();
}

async function userResponse(
  edit: () => Promise<Principal>,
  missingPrefix: string,
): Promise<Response> {
  try {
    return jsonResponse(userJson(await edit()));
  } catch (error) {
    throw toApiError(error, missingPrefix);
  }
}

/**
 * Maps a `UserError` to an `ApiError`. `missingPrefix` is upstream's prefix for an unknown user.
 */
function toApiError(error: unknown, missingPrefix: string): unknown {
  if (!(error instanceof UserError)) return error;
  switch (error.reason) {
    case "invalid":
      return badRequest(error.message);
    case "missing":
      return failure(missingPrefix + error.message);
    case "busy":
      return new ApiError(503, error.message);
  }
}

function nameOf(call: RouteRequest): string {
  const name = call.params["*"] ?? "";
  if (name === "") throw badRequest("must specify username on path");
  return name;
}

async function readBody(call: RouteRequest): Promise<Static<typeof UserBody>> {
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
