/**
 * Checks the credentials and the permissions of a request.
 *
 * With users, every request needs credentials. While there is no administrator, one request from this machine needs none:
 * creating a user, so that enabling authentication locks nobody out. Without users ([auth] is not enabled) a name proves nothing.
 * It may write points, so agents that send a name continue to work. All other requests must come from this machine, and are
 * refused when a shared secret or the token of a subscription exists, because clients can use these instead.
 */

import { readBearer } from "#auth/bearer.ts";
import { type Offered, readCredentials, SUBSCRIBER } from "#auth/credentials.ts";
import {
  administrator,
  isAllowed,
  mayWriteTo,
  type Principal,
  privilegeOf,
} from "#auth/permissions.ts";
import { UserError } from "#auth/user-service.ts";
import { ApiError, unauthorized } from "../errors.ts";
import type { HttpServices } from "../services.ts";
import { pageUser } from "./page-session.ts";
import { requestPath } from "./request-path.ts";

/** The origin of a request, and its purpose. */
export interface Asker {
  readonly address: string;
  /** From this machine, and not passed on by a proxy. */
  isLocal(): boolean;
  readonly isWrite: boolean;
}

/** Throws 401 with the exact text when there are no credentials or bad ones; 503 when too many are checked. */
export async function authenticate(
  request: Request,
  offered: Offered,
  asker: Asker,
  services: HttpServices,
): Promise<Principal> {
  if (isFirstUser(request, asker, services)) return administrator("-");
  // Any page may write points, so a write proves nothing about the page.
  const atPage =
    offered.authorization === null && !asker.isWrite ? pageUser(request, services) : undefined;
  if (atPage !== undefined) return atPage;
  const credentials = readCredentials(offered);
  switch (credentials.kind) {
    case "none":
      throw unauthorized("unable to parse authentication credentials");
    case "bearer":
      return bearer(credentials.token, services);
    case "subscription":
      return subscriber(credentials.token, asker, services);
    case "password":
      return login(credentials, asker, services);
  }
}

/**
 * Clients of InfluxDB 2 send `Token user:password` where they talk to a server with users; the header as Basic.
 * Other headers are given back as they are.
 */
export function basicOfToken(authorization: string | null): string | null {
  const token = /^Token ([^ ]*:[^ ]*)$/.exec(authorization ?? "")?.[1];
  return token === undefined ? authorization : `Basic ${Buffer.from(token).toString("base64")}`;
}

/** Throws 403 when the user may not do this. `path` is below the API root. */
export function authorize(user: Principal, method: string, path: string, query: string): void {
  const privilege = privilegeOf(method);
  if (privilege === undefined) return;
  if (isSecret(path, query) ? user.isAdmin : isAllowed(user, privilege, path)) return;
  const endpoint = path === "/write" ? path : `/kapacitor/v1${path}`;
  throw new ApiError(
    403,
    `user ${user.name} does not have "${privilege}" privilege for API endpoint "${endpoint}"`,
    "compact",
  );
}

/**
 * True for responses that contain every secret of the daemon: a backup and a heap snapshot. Only an
 * administrator gets them.
 */
function isSecret(path: string, query: string): boolean {
  if (path === "/storage/backup") return true;
  return (
    path === "/debug/pprof/heap" && new URLSearchParams(query).get("format") === "heapsnapshot"
  );
}

/** True for the routes that `pprof-enabled` serves without credentials. */
export function isOpenForProfiling(path: string, query: string): boolean {
  return path.startsWith("/debug/") && path !== "/debug/pprof/cmdline" && !isSecret(path, query);
}

/** Throws 401 when the user may not write to this database. */
export function authorizeWrite(user: Principal, database: string): void {
  if (mayWriteTo(user, database)) return;
  const [name, db] = [JSON.stringify(user.name), JSON.stringify(database)];
  throw unauthorized(`${name} user is not authorized to write to database ${db}`);
}

/** `resources/users.ts` logs who was made. */
function isFirstUser(request: Request, asker: Asker, { users }: HttpServices): boolean {
  const { method, url } = request;
  if (users === undefined || method !== "POST") return false;
  const isUsers = /^\/kapacitor\/v1(preview)?\/users$/.test(requestPath(url).path);
  if (!isUsers || users.hasAdmin()) return false;
  if (!asker.isLocal())
    throw unauthorized(
      "there is no administrator yet; the first is made on the daemon's machine: kapacitor user add NAME -admin",
    );
  return true;
}

async function bearer(token: string, services: HttpServices): Promise<Principal> {
  const { settings, clock, users } = services;
  const read = await readBearer(token, settings.sharedSecret, clock.now().ms);
  if (!read.ok) throw unauthorized(read.error);
  if (users === undefined) return administrator(read.username);
  const user = users.get(read.username);
  if (user === undefined) throw unauthorized("authorization failed");
  return user;
}

function subscriber(token: string, asker: Asker, services: HttpServices): Principal {
  const permission = services.subscriptions.permissionOf(token);
  if (permission !== undefined)
    return { name: SUBSCRIBER, isAdmin: false, permissions: [permission] };
  if (services.users === undefined) return unproven(SUBSCRIBER, asker, services);
  throw unauthorized("invalid subscription token");
}

/** Throws 401 for a wrong name or password, 503 when too many are checked. */
export async function login(
  { name, password }: { readonly name: string; readonly password: string },
  asker: Asker,
  services: HttpServices,
): Promise<Principal> {
  if (name === "") throw unauthorized("username required");
  if (services.users === undefined) return unproven(name, asker, services);
  const user = await verified(name, password, asker.address, services.users);
  if (user === undefined) throw unauthorized("authorization failed");
  return user;
}

/** Somebody whose word is all there is. */
function unproven(name: string, asker: Asker, services: HttpServices): Principal {
  if (asker.isWrite) return { name, isAdmin: false, permissions: ["write_points"] };
  const { settings, subscriptions } = services;
  if (settings.sharedSecret !== "" || subscriptions.hasTokens())
    throw unauthorized("authorization failed");
  if (asker.isLocal()) return administrator(name);
  throw unauthorized(
    "there are no users, so only the daemon's machine is answered: set [auth] enabled = true and add users",
  );
}

async function verified(
  name: string,
  password: string,
  address: string,
  users: NonNullable<HttpServices["users"]>,
): Promise<Principal | undefined> {
  try {
    return await users.verify(name, password, address);
  } catch (error) {
    if (error instanceof UserError) throw new ApiError(503, error.message, "compact");
    throw error;
  }
}
