/**
 * Authenticates and authorizes requests.
 *
 * With a user store, every request needs credentials. The exception is creating a user or a join
 * token from this host while there is no administrator, so that enabling authentication locks
 * nobody out.
 *
 * Without a user store (`[auth]` is disabled), a username cannot be verified. It may write points,
 * so that agents keep working. Other requests must come from this host, and are rejected if a
 * shared secret or subscription token exists, because clients can use those instead.
 */

import type { Access, AccessRule } from "#api/access.ts";
import { isIngestion } from "#api/access.ts";
import { readBearer } from "#auth/bearer.ts";
import { type CredentialSources, readCredentials, SUBSCRIBER } from "#auth/credentials.ts";
import { administrator, isAllowed, mayWriteTo, type Principal } from "#auth/permissions.ts";
import { UserError } from "#auth/user-error.ts";
import type { UserService } from "#auth/user-service.ts";
import { ApiError, unauthorized } from "../errors.ts";
import type { Services } from "../services.ts";
import type { Peer } from "./access.ts";
import { proxyUser } from "./forwarded.ts";
import { pageUser } from "./page-session.ts";

type Uses = Services<"subscriptions" | "users">;

/** The origin of a request, and its purpose. */
export interface Requester {
  readonly peer: Peer;
  /** The request comes directly from this host, not through a proxy. */
  isLocal(): boolean;
  readonly isWrite: boolean;
  readonly openFor: AccessRule["openFor"];
}

/**
 * Throws 401 for missing or invalid credentials, and 503 if too many password checks are queued.
 */
export async function authenticate(
  request: Request,
  offered: CredentialSources,
  requester: Requester,
  services: Uses,
): Promise<Principal> {
  const { users } = services;
  const mayBeSetup = requester.openFor === "first-user" || requester.openFor === "first-join";
  if (mayBeSetup && users !== undefined && (await isSetup(requester, users))) return SETUP_USER;
  // Writes are exempt from CSRF checks, so they must not be authorized by the session cookie.
  const sessionUser =
    offered.authorization === null && !requester.isWrite
      ? await pageUser(request, services)
      : undefined;
  if (sessionUser !== undefined) return sessionUser;
  const credentials = readCredentials(offered);
  // A proxy's sign-in is as exposed to CSRF as the cookie. A password or JWT that arrives with it
  // is usually the proxy's own, but an API token is meant for this server.
  const proxied =
    requester.isWrite || credentials.kind === "api-token"
      ? undefined
      : proxyUser(request, requester.peer, services.settings);
  if (typeof proxied === "object") return proxied;
  switch (credentials.kind) {
    case "none":
      throw unauthorized(proxied ?? "unable to parse authentication credentials");
    case "bearer":
      return bearer(credentials.token, services);
    case "api-token":
      return apiToken(credentials.token, services);
    case "subscription":
      return subscriber(credentials.token, requester, services);
    case "password":
      return login(credentials, requester, services);
  }
}

/**
 * Converts `user:password` to Basic authentication. InfluxDB 2 clients send it as `Token`, and those
 * of InfluxDB 3 as `Bearer`. A JWT has no colon. Other headers are returned unchanged.
 */
export function basicOfToken(authorization: string | null): string | null {
  const token = /^(?:Token|Bearer) ([^ :]*:.*)$/.exec(authorization ?? "")?.[1];
  return token === undefined ? authorization : `Basic ${Buffer.from(token).toString("base64")}`;
}

/** Throws 403 if the user lacks the permission. `path` is relative to the API root. */
export function authorize(user: Principal, access: Access, method: string, path: string): void {
  if (isAllowed(user, access)) return;
  const privilege = { GET: "read", DELETE: "delete" }[method] ?? "write";
  const endpoint = isIngestion(access) ? "/write" : `/kapacitor/v1${path}`;
  throw new ApiError(
    403,
    `user ${user.name} does not have "${privilege}" privilege for API endpoint "${endpoint}"`,
    "compact",
  );
}

/** Throws 401 when the user may not write to this database. */
export function authorizeWrite(user: Principal, database: string): void {
  if (mayWriteTo(user, database)) return;
  const [name, db] = [JSON.stringify(user.name), JSON.stringify(database)];
  throw unauthorized(`${name} user is not authorized to write to database ${db}`);
}

/** It counts as local, so that it gains no rights if the member joins a cluster meanwhile. */
const SETUP_USER: Principal = { ...administrator("-"), isLocal: true };

/** True if a setup request needs no credentials. `resources/users.ts` logs the first user. */
async function isSetup(requester: Requester, users: UserService): Promise<boolean> {
  if (users.hasAdmin()) return false;
  if (requester.openFor === "first-join")
    return requester.isLocal() && users.sharing === "standalone";
  const step = await users.firstAdminStep();
  if (step === "closed") return false;
  if (step === "elsewhere")
    throw unauthorized(
      "the administrators of this cluster are local to other members; run there: kapacitor user share NAME",
    );
  if (!requester.isLocal())
    throw unauthorized(
      "there is no administrator yet; create the first one on the daemon's host: kapacitor user add NAME -admin",
    );
  if (step === "open") return true;
  const message = "this member has not received the cluster's users yet, try again later";
  throw new ApiError(503, message, "compact");
}

function apiToken(token: string, { users }: Uses): Principal {
  const user = users?.tokens.verify(token);
  if (user === "expired") throw unauthorized("the API token has expired");
  if (user === undefined) throw unauthorized("invalid API token");
  return user;
}

async function bearer(token: string, services: Uses): Promise<Principal> {
  const { settings, clock, users } = services;
  const read = await readBearer(token, settings.sharedSecret, clock.now().ms);
  if (!read.ok) throw unauthorized(read.error);
  if (users === undefined) return administrator(read.username);
  const user = users.get(read.username, "local");
  if (user === undefined) throw unauthorized("authorization failed");
  return user;
}

function subscriber(token: string, requester: Requester, services: Uses): Principal {
  const permission = services.subscriptions.permissionOf(token);
  if (permission !== undefined)
    return { name: SUBSCRIBER, isAdmin: false, permissions: [permission] };
  if (services.users === undefined) return unverifiedUser(SUBSCRIBER, requester, services);
  throw unauthorized("invalid subscription token");
}

async function login(
  { name, password }: { readonly name: string; readonly password: string },
  requester: Requester,
  services: Uses,
): Promise<Principal> {
  const { users } = services;
  if (users === undefined && name !== "") return unverifiedUser(name, requester, services);
  return checkedLogin(name, () => users?.verify(name, password, requester.peer.address));
}

/** Throws 401 for a wrong name or password, and 503 if too many password checks are queued. */
export async function checkedLogin<T>(
  name: string,
  verify: () => Promise<T | undefined> | undefined,
): Promise<T> {
  if (name === "") throw unauthorized("username required");
  try {
    const result = await verify();
    if (result !== undefined) return result;
  } catch (error) {
    throw error instanceof UserError ? new ApiError(503, error.message, "compact") : error;
  }
  throw unauthorized("authorization failed");
}

/** Handles a username that cannot be verified because there is no user store. */
function unverifiedUser(name: string, requester: Requester, services: Uses): Principal {
  if (requester.isWrite) return { name, isAdmin: false, permissions: ["write_points"] };
  const { settings, subscriptions } = services;
  if (settings.sharedSecret !== "" || subscriptions.hasTokens())
    throw unauthorized("authorization failed");
  if (requester.isLocal()) return administrator(name);
  throw unauthorized(
    "no users are configured, so only requests from the daemon's host are accepted: set [auth] enabled = true and add users",
  );
}
