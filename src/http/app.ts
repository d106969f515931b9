/**
 * The API without a socket: from a request to its answer, with everything that all routes share.
 *
 * Elysia finds and runs the route. Around it stands what clients of the original rely on and what a router
 * would do differently: wrong methods are 404, OPTIONS is always 200, HEAD works for ping only, unclean
 * paths redirect, every answer carries version and request ID, and is packed when the client can unpack.
 */

import { administrator, type Principal } from "#auth/permissions.ts";
import { ACK_PATH } from "#lib/http/ack-path.ts";
import { formatTime } from "#lib/time.ts";
import { TimeUuids } from "#lib/uuid.ts";
import type { AckAnswerer } from "./ack/ack-route.ts";
import { type Direct, DirectRoutes } from "./direct-routes.ts";
import { ApiError, asCoded, badRequest, errorResponse, isUnexpected, notFound } from "./errors.ts";
import { HEADERS_LENGTH_MAX, URL_LENGTH_MAX } from "./limits.ts";
import { httpCounters } from "./metrics/http-counters.ts";
import {
  authenticate,
  authorize,
  basicOfToken,
  isOpenForProfiling,
} from "./middleware/authenticate.ts";
import { ForeignPages } from "./middleware/csrf.ts";
import { OwnHosts } from "./middleware/host-check.ts";
import { isDirectToLoopback } from "./middleware/local-request.ts";
import { pageUser } from "./middleware/page-session.ts";
import {
  cleanPath,
  isDecodable,
  type RequestPath,
  requestPath,
} from "./middleware/request-path.ts";
import { WaitingAnswers, wireBytes } from "./middleware/response-streaming.ts";
import { prometheusWrite } from "./resources/prometheus-write.ts";
import { write } from "./resources/write.ts";
import {
  API_ROOT,
  answerNothing,
  longBodyOf,
  PREVIEW_ROOT,
  UNPACKED,
  WRITTEN,
} from "./response.ts";
import { DATA_WRITES, POINT_WRITES, V2_WRITE } from "./route.ts";
import type { Around, Router } from "./router.ts";
import type { HttpServices } from "./services.ts";
import { answerManual } from "./static/manual.ts";
import { answerPage } from "./static/web-pages.ts";

/** The client at the other end of the connection. */
export interface Peer {
  /** Address of the client, for the access log. */
  readonly address: string;
  /** The client is on this machine. */
  readonly isLocal: boolean;
  keepOpen(): void;
}

/** Nobody but this process can ask without a connection. */
const NO_PEER: Peer = { address: "-", isLocal: true, keepOpen: () => {} };

export interface App {
  /** Never rejects: every failure is an answer. */
  handle(request: Request, peer?: Peer): Promise<Response>;
}

const NO_PARAMS = {};

const NOBODY: Around = { peer: NO_PEER, user: administrator("-") };

/** Somebody who has not said who he is. */
const NO_RIGHTS: Principal = { name: "", isAdmin: false, permissions: [] };

export function createApp(services: HttpServices): App {
  let router: Promise<Router> | undefined;
  let acks: Promise<AckAnswerer> | undefined;
  const ids = new TimeUuids(services.random);
  const log = services.log.with({ service: "http" });
  const counters = httpCounters(services);
  const foreignPages = new ForeignPages(services.settings.allowedOrigins, log);
  const ownHosts = new OwnHosts(services, foreignPages, log);
  const writtenAnswer = writtenAnswers(services);
  const waiting = new WaitingAnswers(services.clock);
  const directs = new DirectRoutes([...write.routes, ...prometheusWrite.routes]);

  /** The router and all that it leads to are a quarter of what there is to load: many daemons get pings and points alone. */
  const routed = async (request: Request, beside: Around): Promise<Response> => {
    router ??= import("./router.ts").then(({ createRouter }) => createRouter(services));
    return (await router)(request, beside);
  };
  /** Answer pages need no credentials: the token in their address is enough. */
  const answeredAck = async (request: Request, path: string, peer: Peer): Promise<Response> => {
    acks ??= import("./ack/ack-route.ts").then(({ ackAnswerer }) => ackAnswerer(services));
    return (await acks)(request, path, peer.address);
  };
  const answered = (
    request: Request,
    direct: Direct | undefined,
    beside: Around,
  ): Response | Promise<Response> => {
    if (direct === undefined) {
      return isPing(request) ? answerNothing() : routed(request, beside);
    }
    const { peer, user } = beside;
    const { route, query, uri } = direct;
    return route.answer(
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
      let { user } = NOBODY;
      const isAck = target.path.startsWith(ACK_PATH);
      let response: Response;
      try {
        if (direct === undefined && !isAck) {
          const isWrite = POINT_WRITES.has(belowRoot(target.path));
          foreignPages.check(request, isWrite);
          if (!isWrite && !PING.has(target.path)) ownHosts.check(request);
        }
        const early = isAck
          ? await answeredAck(request, target.path, peer)
          : direct === undefined
            ? (answerEarly(request, target) ??
              (await answerManual(request.method, target)) ??
              (await answerPage(request, target.path, services.pages)))
            : undefined;
        if (early === undefined && services.settings.authEnabled) {
          user = await admit(request, target, peer, services);
        }
        response = early ?? (await answered(request, direct, { peer, user }));
        if (direct === undefined) {
          const body = longBodyOf(response);
          if (body !== undefined) response = await inPieces(request, response, body, waiting);
        }
      } catch (error) {
        if (isUnexpected(error)) log.error("request failed", { uri: target.path, err: error });
        const coded = error instanceof ApiError && belowRoot(target.path) === V2_WRITE;
        response = errorResponse(coded ? asCoded(error) : error);
      }
      counters.count(response.status);
      const isWritten = response === WRITTEN;
      if (isWritten) response = writtenAnswer(request, requestId);
      // The internet need not know what runs here.
      const told = isAck ? undefined : services.version;
      const finished = isWritten ? response : finish(request, response, requestId, told);
      foreignPages.allowReading(request, response);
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

/** Load balancers ask again and again; whoever may not is refused before. */
function isPing({ method, url }: Request): boolean {
  return (method === "GET" || method === "HEAD") && PING.has(requestPath(url).path);
}

/** Answers that need no route. Throws `ApiError` for what no route may see. */
function answerEarly(request: Request, target: RequestPath): Response | undefined {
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

/** For verbs outside the API; the type is spelled so that it is not taken for the runtime's default. */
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
  // Write requests are many and small: counting their headers would be a tenth of their cost.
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

/** Checks credentials and privileges where they are wanted. */
async function admit(
  request: Request,
  target: RequestPath,
  peer: Peer,
  services: HttpServices,
): Promise<Principal> {
  const { settings } = services;
  const path = belowRoot(target.path);
  if (settings.pprofEnabled && isOpenForProfiling(path, target.query)) return NOBODY.user;
  if (request.method === "HEAD") return NOBODY.user;
  // Without credentials, a page may ask whether the server needs a login, and sign in.
  if (path === "/sessions" && !request.headers.has("authorization"))
    return pageUser(request, services) ?? NO_RIGHTS;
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
 * Answers to writes. Naming the headers to the runtime costs more than any other part of a write of one line: all but the
 * ID are named once, and copied.
 */
function writtenAnswers({ version }: HttpServices): (request: Request, id: string) => Response {
  const headers = new Headers({
    // Keeps its place, so that these answers are like all others to the byte.
    "Request-Id": "",
    "X-Kapacitor-Version": version.api,
    "X-Kapacitor-Build": version.build,
    "Content-Type": JSON_TYPE,
  });
  return (request, id) => {
    headers.set("Request-Id", id);
    const response = new Response(null, { status: 204, headers });
    if (takesPacked(request)) response.headers.set("Content-Encoding", "gzip");
    return response;
  };
}

function takesPacked({ headers }: Request): boolean {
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
  // Bun names a type for every text body; only a type that the route itself chose stays.
  const type = headers.get("Content-Type");
  if (type === null || type === "text/plain;charset=utf-8") {
    headers.set("Content-Type", JSON_TYPE);
  }
  const isUnpacked = headers.has(UNPACKED);
  if (isUnpacked) headers.delete(UNPACKED);
  return takesPacked(request) && !isUnpacked && !headers.has("Content-Length")
    ? pack(response)
    : response;
}

async function pack(response: Response): Promise<Response> {
  const { headers, status } = response;
  headers.set("Content-Encoding", "gzip");
  // Asking an answer for its body is slow, and most answers to writes have none.
  if (status === 204 || response.body === null) return response;
  const bytes = new Uint8Array(await response.arrayBuffer());
  return new Response(Bun.gzipSync(bytes, { level: 1 }), { status, headers });
}

/** The same answer, which a slow client does not keep in memory for itself. */
async function inPieces(
  request: Request,
  { status, headers }: Response,
  body: string | Uint8Array<ArrayBuffer>,
  waiting: WaitingAnswers,
): Promise<Response> {
  const isPacked = takesPacked(request) && !headers.has(UNPACKED);
  if (isPacked) headers.set("Content-Encoding", "gzip");
  headers.set(UNPACKED, "1");
  return new Response(waiting.send(await wireBytes(body, isPacked)), { status, headers });
}

function withoutPassword({ path, query }: RequestPath): string {
  return query === "" ? path : hidePassword(`${path}?${query}`);
}

/** Of a URL's query, where old clients put it. */
function hidePassword(url: string): string {
  return url.replace(/([?&])p=[^&]*/g, "$1p=[REDACTED]");
}
