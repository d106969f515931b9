/**
 * The HTTP API as a function from request to response, independent of the socket.
 *
 * Elysia does the routing. This file adds the behaviour that upstream's clients rely on: a wrong
 * method gives 404, OPTIONS always gives 200, HEAD works only for ping, unclean paths redirect, and
 * responses carry the version and a request ID and are gzipped if the client accepts that.
 */

import { administrator, type Principal } from "#auth/permissions.ts";
import { ACK_PATH } from "#lib/http/ack-path.ts";
import { formatTime } from "#lib/time.ts";
import { TimeUuids } from "#lib/uuid.ts";
import type { AckRouteHandler } from "./ack/ack-route.ts";
import { type DirectMatch, DirectRoutes } from "./direct-routes.ts";
import { ApiError, asCoded, badRequest, errorResponse, isUnexpected, notFound } from "./errors.ts";
import { HEADERS_LENGTH_MAX, URL_LENGTH_MAX } from "./limits.ts";
import { httpCounters } from "./metrics/http-counters.ts";
import {
  authenticate,
  authorize,
  basicOfToken,
  isOpenForProfiling,
} from "./middleware/authenticate.ts";
import { CsrfGuard } from "./middleware/csrf.ts";
import { HostCheck } from "./middleware/host-check.ts";
import { isDirectToLoopback } from "./middleware/local-request.ts";
import { pageUser } from "./middleware/page-session.ts";
import {
  cleanPath,
  isDecodable,
  type RequestPath,
  requestPath,
} from "./middleware/request-path.ts";
import { ResponseStreamer, wireBytes } from "./middleware/response-streaming.ts";
import { prometheusWrite } from "./resources/prometheus-write.ts";
import { write } from "./resources/write.ts";
import {
  API_ROOT,
  longBodyOf,
  NO_COMPRESSION,
  noContent,
  PREVIEW_ROOT,
  WRITTEN,
} from "./response.ts";
import { DATA_WRITES, POINT_WRITES, V2_WRITE } from "./route.ts";
import type { RequestContext, Router } from "./router.ts";
import type { HttpServices } from "./services.ts";
import { manualResponse } from "./static/manual.ts";
import { webUiResponse } from "./static/web-pages.ts";

/** The client at the other end of the connection. */
export interface Peer {
  /** Address of the client, for the access log. */
  readonly address: string;
  /** The client is on this machine. */
  readonly isLocal: boolean;
  keepOpen(): void;
}

/** A request without a connection can only come from this process. */
const NO_PEER: Peer = { address: "-", isLocal: true, keepOpen: () => {} };

export interface App {
  /** Never rejects: errors become responses. */
  handle(request: Request, peer?: Peer): Promise<Response>;
}

const NO_PARAMS = {};

const DEFAULT_CONTEXT: RequestContext = { peer: NO_PEER, user: administrator("-") };

/** A client without credentials. */
const ANONYMOUS: Principal = { name: "", isAdmin: false, permissions: [] };

export function createApp(services: HttpServices): App {
  let router: Promise<Router> | undefined;
  let acks: Promise<AckRouteHandler> | undefined;
  const ids = new TimeUuids(services.random);
  const log = services.log.with({ service: "http" });
  const counters = httpCounters(services);
  const csrf = new CsrfGuard(services.settings.allowedOrigins, log);
  const hostCheck = new HostCheck(services, csrf, log);
  const writeResponse = writeResponseFactory(services);
  const streamer = new ResponseStreamer(services.clock);
  const directs = new DirectRoutes([...write.routes, ...prometheusWrite.routes]);

  /**
   * Imported lazily: the router and its resources are a quarter of the code, and many daemons
   * receive only pings and writes.
   */
  const routed = async (request: Request, context: RequestContext): Promise<Response> => {
    router ??= import("./router.ts").then(({ createRouter }) => createRouter(services));
    return (await router)(request, context);
  };
  /** Acknowledgement pages are authorized by the token in their URL. */
  const handleAck = async (request: Request, path: string, peer: Peer): Promise<Response> => {
    acks ??= import("./ack/ack-route.ts").then(({ createAckHandler }) =>
      createAckHandler(services),
    );
    return (await acks)(request, path, peer.address);
  };
  const dispatch = (
    request: Request,
    direct: DirectMatch | undefined,
    context: RequestContext,
  ): Response | Promise<Response> => {
    if (direct === undefined) {
      return isPing(request) ? noContent() : routed(request, context);
    }
    const { peer, user } = context;
    const { route, query, uri } = direct;
    return route.handler(
      {
        request,
        params: NO_PARAMS,
        rest: [],
        query,
        uri,
        user,
        sender: () => peer.address,
        keepOpen: () => peer.keepOpen(),
      },
      services,
    );
  };

  return {
    async handle(request, peer = NO_PEER) {
      const startMs = services.settings.logEnabled ? services.clock.monoMs() : 0;
      const start = services.clock.now();
      const requestId = ids.next(start);
      const direct = directs.find(request);
      const target = direct?.target ?? requestPath(request.url);
      let { user } = DEFAULT_CONTEXT;
      const isAck = target.path.startsWith(ACK_PATH);
      let response: Response;
      try {
        if (direct === undefined && !isAck) {
          const isWrite = POINT_WRITES.has(belowRoot(target.path));
          csrf.check(request, isWrite);
          if (!isWrite && !PING.has(target.path)) hostCheck.check(request);
        }
        const early = isAck
          ? await handleAck(request, target.path, peer)
          : direct === undefined
            ? (earlyResponse(request, target) ??
              (await manualResponse(request.method, target)) ??
              (await webUiResponse(request, target.path, services.pages)))
            : undefined;
        if (early === undefined && services.settings.authEnabled) {
          user = await checkAccess(request, target, peer, services);
        }
        response = early ?? (await dispatch(request, direct, { peer, user }));
        if (direct === undefined) {
          const body = longBodyOf(response);
          if (body !== undefined)
            response = await streamResponse(request, response, body, streamer);
        }
      } catch (error) {
        if (isUnexpected(error)) log.error("request failed", { uri: target.path, err: error });
        const coded = error instanceof ApiError && belowRoot(target.path) === V2_WRITE;
        response = errorResponse(coded ? asCoded(error) : error);
      }
      counters.count(response.status);
      const isWritten = response === WRITTEN;
      if (isWritten) response = writeResponse(request, requestId);
      // Acknowledgement pages may face the internet, so they do not reveal the version.
      const version = isAck ? undefined : services.version;
      const finished = isWritten ? response : finish(request, response, requestId, version);
      csrf.addCorsHeaders(request, response);
      response = finished instanceof Promise ? await finished : finished;
      if (services.settings.logEnabled) {
        log.info("http request", {
          host: peer.address,
          username: user.name,
          start: formatTime(start.ms, start.ns),
          method: request.method,
          uri: withoutPassword(target),
          protocol: "HTTP/1.1",
          status: response.status,
          referer: hidePassword(request.headers.get("referer") ?? "-"),
          "user-agent": request.headers.get("user-agent") ?? "-",
          "request-id": requestId,
          duration: `${(services.clock.monoMs() - startMs).toFixed(3)}ms`,
        });
      }
      return response;
    },
  };
}

const METHODS = new Set(["GET", "POST", "PATCH", "PUT", "DELETE", "HEAD", "OPTIONS"]);
const PING = new Set([`${API_ROOT}/ping`, `${PREVIEW_ROOT}/ping`]);

/**
 * Pings bypass the router, because load balancers send them constantly. Authentication has already
 * been checked.
 */
function isPing({ method, url }: Request): boolean {
  return (method === "GET" || method === "HEAD") && PING.has(requestPath(url).path);
}

/** Handles requests that need no route. Throws `ApiError` for malformed requests. */
function earlyResponse(request: Request, target: RequestPath): Response | undefined {
  const { method } = request;
  if (method === "OPTIONS") return new Response(null, { status: 200 });
  if (!METHODS.has(method)) return plainNotFound();
  checkSizes(request, target);
  const clean = cleanPath(target.path);
  if (clean !== target.path) return redirect(clean, target.query);
  if (method === "HEAD" && !PING.has(target.path)) throw notFound();
  if (!isDecodable(target.path)) throw badRequest("invalid URL escape in path");
  return undefined;
}

/**
 * For unsupported methods. The space in the content type distinguishes it from Bun's default, which
 * `finish` replaces.
 */
function plainNotFound(): Response {
  return new Response("Not Found\n", {
    status: 404,
    headers: { "Content-Type": "text/plain; charset=utf-8" },
  });
}

function checkSizes(request: Request, target: RequestPath): void {
  if (target.path.length + target.query.length > URL_LENGTH_MAX) {
    throw new ApiError(414, `URL is too long, at most ${URL_LENGTH_MAX} characters are accepted`);
  }
  // Skipped for writes: measuring the headers would add a tenth to the cost of a small write.
  if (target.path.endsWith("/write")) return;
  let length = 0;
  for (const [name, value] of request.headers) length += name.length + value.length;
  if (length > HEADERS_LENGTH_MAX) {
    throw new ApiError(
      431,
      `headers are too long, at most ${HEADERS_LENGTH_MAX} characters are accepted`,
    );
  }
}

function redirect(path: string, query: string): Response {
  const location = query === "" ? path : `${path}?${query}`;
  const escaped = location
    .replaceAll("&", "&amp;")
    .replaceAll('"', "&#34;")
    .replaceAll("<", "&lt;");
  return new Response(`<a href="${escaped}">Moved Permanently</a>.\n\n`, {
    status: 301,
    headers: { Location: location, "Content-Type": "text/html; charset=utf-8" },
  });
}

/** Authenticates and authorizes a request. */
async function checkAccess(
  request: Request,
  target: RequestPath,
  peer: Peer,
  services: HttpServices,
): Promise<Principal> {
  const { settings } = services;
  const path = belowRoot(target.path);
  if (settings.pprofEnabled && isOpenForProfiling(path, target.query)) return DEFAULT_CONTEXT.user;
  if (request.method === "HEAD") return DEFAULT_CONTEXT.user;
  // The web UI calls `/sessions` without credentials to find out whether it must sign in, and to
  // sign in.
  if (path === "/sessions" && !request.headers.has("authorization"))
    return pageUser(request, services) ?? ANONYMOUS;
  const isV2 = path === V2_WRITE;
  const authorization = request.headers.get("authorization");
  const user = await authenticate(
    request,
    {
      authorization: isV2 ? basicOfToken(authorization) : authorization,
      query: new URLSearchParams(target.query),
    },
    {
      address: peer.address,
      isLocal: () => peer.isLocal && isDirectToLoopback(request),
      isWrite: DATA_WRITES.has(path),
    },
    services,
  );
  authorize(user, request.method, DATA_WRITES.has(path) ? "/write" : path, target.query);
  return user;
}

function belowRoot(path: string): string {
  const root = [PREVIEW_ROOT, API_ROOT].find((each) => path.startsWith(`${each}/`));
  return root === undefined ? path : path.slice(root.length);
}

const JSON_TYPE = "application/json; charset=utf-8";

/**
 * Builds the 204 response to writes. Setting headers is the most expensive part of a one-line
 * write, so they are prepared once.
 */
function writeResponseFactory({
  version,
}: HttpServices): (request: Request, id: string) => Response {
  const headers = new Headers({
    // A placeholder that keeps the header order the same as in other responses.
    "Request-Id": "",
    "X-Kapacitor-Version": version.api,
    "X-Kapacitor-Build": version.build,
    "Content-Type": JSON_TYPE,
  });
  return (request, id) => {
    headers.set("Request-Id", id);
    const response = new Response(null, { status: 204, headers });
    if (acceptsGzip(request)) response.headers.set("Content-Encoding", "gzip");
    return response;
  };
}

function acceptsGzip({ headers }: Request): boolean {
  return headers.get("accept-encoding")?.includes("gzip") === true;
}

function finish(
  request: Request,
  response: Response,
  requestId: string,
  version: HttpServices["version"] | undefined,
): Response | Promise<Response> {
  const { headers } = response;
  headers.set("Request-Id", requestId);
  if (request.method === "OPTIONS") return response;
  if (version !== undefined) {
    headers.set("X-Kapacitor-Version", version.api);
    headers.set("X-Kapacitor-Build", version.build);
  }
  // Bun sets this default type on every string body. Replace it, but keep a type that the route
  // chose.
  const type = headers.get("Content-Type");
  if (type === null || type === "text/plain;charset=utf-8") {
    headers.set("Content-Type", JSON_TYPE);
  }
  const skipsCompression = headers.has(NO_COMPRESSION);
  if (skipsCompression) headers.delete(NO_COMPRESSION);
  return acceptsGzip(request) && !skipsCompression && !headers.has("Content-Length")
    ? compress(response)
    : response;
}

async function compress(response: Response): Promise<Response> {
  const { headers, status } = response;
  headers.set("Content-Encoding", "gzip");
  // Check the status first, because accessing `body` is slow.
  if (status === 204 || response.body === null) return response;
  const bytes = new Uint8Array(await response.arrayBuffer());
  return new Response(Bun.gzipSync(bytes, { level: 1 }), { status, headers });
}

/** Streams a large response, so that slow clients do not each hold a copy in memory. */
async function streamResponse(
  request: Request,
  { status, headers }: Response,
  body: string | Uint8Array<ArrayBuffer>,
  streamer: ResponseStreamer,
): Promise<Response> {
  const isCompressed = acceptsGzip(request) && !headers.has(NO_COMPRESSION);
  if (isCompressed) headers.set("Content-Encoding", "gzip");
  headers.set(NO_COMPRESSION, "1");
  return new Response(streamer.send(await wireBytes(body, isCompressed)), { status, headers });
}

function withoutPassword({ path, query }: RequestPath): string {
  return query === "" ? path : hidePassword(`${path}?${query}`);
}

/** Redacts the `p` query parameter, in which old clients send the password. */
function hidePassword(url: string): string {
  return url.replace(/([?&])p=[^&]*/g, "$1p=[REDACTED]");
}
