/** Access control: applies an endpoint's access rule, in the router and on the direct path. */

import type { AccessRule } from "#api/access.ts";
import { isIngestion } from "#api/access.ts";
import { administrator, isAllowed, type Principal } from "#auth/permissions.ts";
import { ownHostOnly } from "#domain/http/own-host.ts";
import { ApiError, asCoded } from "../errors.ts";
import { V2_WRITE, V3_WRITE } from "../route.ts";
import type { Services } from "../services.ts";
import { authenticate, authorize, basicOfToken } from "./authenticate.ts";
import { proxyUser } from "./forwarded.ts";
import { isDirectToLoopback, isFromOwnHost } from "./local-request.ts";
import { pageUser } from "./page-session.ts";
import { belowRoot, type RequestPath } from "./request-path.ts";

/** The client at the other end of the connection. */
export interface Peer {
  /** Address of the client, for logs and rate limits. Trusted proxies are looked through. */
  readonly address: string;
  /** The remote port of the connection. */
  readonly port?: number | undefined;
  /** The client is on this machine. */
  readonly isLocal: boolean;
  /** Whether the connection comes from one of `trusted-proxies`. Absent if that list is empty. */
  readonly isTrustedProxy?: boolean;
  keepOpen(): void;
}

export interface Visit {
  readonly request: Request;
  readonly target: RequestPath;
  readonly peer: Peer;
  /** Set once access has been checked. */
  user: Principal;
}

/** The user of requests while authentication is disabled, unless `checkHost` limits it. */
export const UNRESTRICTED = administrator("-");
/** A client without credentials. */
const ANONYMOUS: Principal = { name: "", isAdmin: false, permissions: [] };
/** A client whose credentials were not read. */
const UNCHECKED: Principal = { ...ANONYMOUS, name: "-" };

const RESPONDER: Principal = { ...UNCHECKED, permissions: ["respond", "post_alerts"] };

/** False if every request has all permissions. */
export function checksAccess({ settings }: Services): boolean {
  return settings.authEnabled || settings.limitsAnonymous === true;
}

function admitAnonymous({ access, allowsAnonymous }: AccessRule): Principal {
  if (allowsAnonymous || isAllowed(RESPONDER, access)) return RESPONDER;
  throw new ApiError(
    403,
    'not allowed with [http] anonymous-access = "alerts"; enable authentication to do more',
    "compact",
  );
}

function ruleFor(rule: AccessRule, query: URLSearchParams): AccessRule {
  const { adminQuery } = rule;
  const isRaised = adminQuery !== undefined && query.getAll(adminQuery[0]).includes(adminQuery[1]);
  return isRaised ? { access: "admin", hosts: "own" } : rule;
}

/** Applies the endpoint's `hosts`. Returns the user, marked if it is another host, or throws 403. */
export function checkHost(
  { request, target, peer, user }: Visit,
  rule: AccessRule & { readonly method: string; readonly path: string },
  { settings }: Services,
): Principal {
  if (settings.authEnabled || settings.trustsAllHosts || rule.hosts === undefined) return user;
  const { hosts } = ruleFor(rule, new URLSearchParams(target.query));
  if (hosts === "any" || isFromOwnHost(request, peer)) return user;
  if (hosts === "by-content") return { ...user, isOtherHost: true };
  throw new ApiError(403, ownHostOnly(`${rule.method} ${rule.path}`));
}

/** Returns the user, or throws 401 or 403. */
export async function checkAccess(
  { request, target, peer }: Visit,
  rule: AccessRule,
  services: Services<"subscriptions">,
): Promise<Principal> {
  const query = new URLSearchParams(target.query);
  const { access, openFor } = ruleFor(rule, query);
  if (access === "public" || access === "integration") return UNCHECKED;
  if (openFor === "profiling" && services.settings.pprofEnabled) return UNCHECKED;
  if (!services.settings.authEnabled) return admitAnonymous({ ...rule, access });
  const authorization = request.headers.get("authorization");
  if (access === "session" && authorization === null) {
    const user = (await pageUser(request, services)) ?? proxyUser(request, peer, services.settings);
    return typeof user === "object" ? user : ANONYMOUS;
  }
  const path = belowRoot(target.path);
  const isV2 = path === V2_WRITE;
  const isWrite = isIngestion(access);
  const offered = {
    authorization: isV2 || path === V3_WRITE ? basicOfToken(authorization) : authorization,
    query,
  };
  const isLocal = (): boolean => peer.isLocal && isDirectToLoopback(request);
  try {
    const user = await authenticate(
      request,
      offered,
      { peer, isLocal, isWrite, openFor },
      services,
    );
    authorize(user, access, request.method, path);
    return user;
  } catch (error) {
    throw isV2 && error instanceof ApiError ? asCoded(error) : error;
  }
}
