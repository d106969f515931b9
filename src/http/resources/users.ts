/** `/users`: API users and their permissions. */

import type { User, UserBody } from "#api/users.ts";
import type { Principal } from "#auth/permissions.ts";
import { type UserChange, UserError, type UserService } from "#auth/user-service.ts";
import { compileGlob, type Glob } from "#lib/glob.ts";
import { ApiError, badRequest, failure, required, unknown } from "../errors.ts";
import { type Fields, itemOf, listParams, projection } from "../middleware/list-params.ts";
import { link, pathPart } from "../response.ts";
import { type RouteRequest, route, type WithParams } from "../route.ts";
import type { HttpServices } from "../services.ts";

const nameOf = ({ params }: WithParams<"name">): string => required(params.name, "username");

export const users = [
  route("GET /users", (call, services) => {
    const params = listParams(call.query);
    const glob = readGlob(params.pattern);
    const start = Math.max(0, params.offset);
    const rows = storeOf(services)
      .list()
      .filter((user) => glob(user.name))
      .slice(start, params.limit < 0 ? undefined : start + params.limit);
    return { users: rows.map(projection(params, FIELDS, ["link", "name"])) };
  }),
  route("POST /users", async (call, services) => {
    const { body } = call;
    const change = changeOf(body);
    const store = storeOf(services);
    const isUnauthenticated = !store.hasAdmin();
    return editedUser(async () => {
      const user = await store.create(body.name ?? "", change);
      if (isUnauthenticated) logUnauthenticatedCreation(user, call, services);
      return user;
    }, "");
  }),
  route("GET /users/:name", (call, services) => {
    const user = storeOf(services).get(nameOf(call));
    if (user === undefined) throw unknown("no user exists");
    return itemOf(user, FIELDS);
  }),
  route(
    "PATCH /users/:name",
    async (call, services) => {
      const name = nameOf(call);
      const change = changeOf(call.body);
      return editedUser(
        () => storeOf(services).update(name, change),
        "failed to create user: updating user: ",
      );
    },
    { before: nameOf },
  ),
  route("DELETE /users/:name", async (call, services) => {
    const name = nameOf(call);
    try {
      await storeOf(services).delete(name);
    } catch (error) {
      throw toApiError(error, "");
    }
    // Sessions and bearer tokens look up their user on every request; these do not.
    services.joinTokens.revokeIssuedTo(name);
    await services.oncall.calendars.endIssuedTo(name);
  }),
];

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

/** A malformed glob matches nothing, as in the other lists. */
function readGlob(pattern: string): Glob {
  try {
    return compileGlob(pattern);
  } catch {
    return () => false;
  }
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

async function editedUser(edit: () => Promise<Principal>, missingPrefix: string): Promise<User> {
  try {
    return itemOf(await edit(), FIELDS);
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

function changeOf(body: UserBody): UserChange {
  const { password, type, permissions } = body;
  return {
    ...(typeof password === "string" ? { password } : {}),
    ...(type === "normal" || type === "admin" ? { type } : {}),
    ...(Array.isArray(permissions) ? { permissions } : {}),
  };
}

const FIELDS: Fields<Principal, User> = {
  link: (user) => link(`/users/${pathPart(user.name)}`),
  name: (user) => user.name,
  type: (user) => (user.isAdmin ? "admin" : "normal"),
  permissions: (user) => user.permissions,
};
