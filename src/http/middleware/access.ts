/** Access control: the router's first hook, which the direct path of writes and pings also calls. */

import { administrator, type Principal } from "#auth/permissions.ts";
import { ApiError, asCoded } from "../errors.ts";
import { isDataWrite, PROBES, V2_WRITE } from "../route.ts";
import type { HttpServices } from "../services.ts";
import { authenticate, authorize, basicOfToken, isOpenForProfiling } from "./authenticate.ts";
import { proxyUser } from "./forwarded.ts";
import { isDirectToLoopback } from "./local-request.ts";
import { pageUser } from "./page-session.ts";
import { belowRoot, type RequestPath } from "./request-path.ts";

/** The client at the other end of the connection. */
export interface Peer {
  /** Address of the client, for logs and rate limits. Trusted proxies are looked through. */
  readonly address: string;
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

/** The user of requests that need no credentials. */
export const UNRESTRICTED = administrator("-");
/** A client without credentials. */
const ANONYMOUS: Principal = { name: "", isAdmin: false, permissions: [] };

const SIGN_ON_PATHS: ReadonlySet<string> = new Set(["/sessions/oidc", "/sessions/oidc/callback"]);

/** Returns the user, or throws 401 or 403. */
export async function checkAccess(
  { request, target, peer }: Visit,
  services: HttpServices,
): Promise<Principal> {
  const path = belowRoot(target.path);
  if (services.settings.pprofEnabled && isOpenForProfiling(path, target.query)) return UNRESTRICTED;
  if (request.method === "HEAD") return UNRESTRICTED;
  // Kubernetes and load balancers probe with GET, and have no credentials.
  if (request.method === "GET" && PROBES.has(path)) return UNRESTRICTED;
  const authorization = request.headers.get("authorization");
  // The web UI calls `/sessions` without credentials to find out whether it must sign in, and to
  // sign in.
  if (path === "/sessions" && authorization === null) {
    const user = (await pageUser(request, services)) ?? proxyUser(request, peer, services.settings);
    return typeof user === "object" ? user : ANONYMOUS;
  }
  if (request.method === "GET" && SIGN_ON_PATHS.has(path)) return ANONYMOUS;
  const isV2 = path === V2_WRITE;
  const isWrite = isDataWrite(request.method, path);
  const offered = {
    authorization: isV2 ? basicOfToken(authorization) : authorization,
    query: new URLSearchParams(target.query),
  };
  const isLocal = (): boolean => peer.isLocal && isDirectToLoopback(request);
  try {
    const user = await authenticate(request, offered, { peer, isLocal, isWrite }, services);
    authorize(user, request.method, isWrite ? "/write" : path, target.query);
    return user;
  } catch (error) {
    throw isV2 && error instanceof ApiError ? asCoded(error) : error;
  }
}
