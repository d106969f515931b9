/** Routes requests with Elysia. Imported on the first request that is not a ping or a write. */

import { Elysia } from "elysia";
import type { Principal } from "#auth/permissions.ts";
import type { Peer } from "./app.ts";
import { errorResponse, isUnexpected, notFound } from "./errors.ts";
import { ListThrottle } from "./middleware/list-throttle.ts";
import { pathParams, requestPath, restParts, stableUri } from "./middleware/request-path.ts";
import { ResponseCache } from "./middleware/response-cache.ts";
import { resources } from "./resources/registry.ts";
import { pathsOf, type Route, type RouteRequest } from "./route.ts";
import type { HttpServices } from "./services.ts";

export interface RequestContext {
  readonly peer: Peer;
  readonly user: Principal;
}

export type Router = (request: Request, contexts: RequestContext) => Promise<Response>;

/** Elysia locates the path by assuming that the URL starts with `http://`. */
function plainUrl(request: Request): Request {
  const { url } = request;
  if (url.startsWith("http:")) return request;
  const rest = url.startsWith("/") ? `//localhost${url}` : url.slice("https:".length);
  return new Request(`http:${rest}`, request);
}

export function createRouter(services: HttpServices): Router {
  const contexts = new WeakMap<Request, RequestContext>();
  const app = new Elysia({ strictPath: true, handler: { standardHostname: false } });
  app.onError(({ error, code, request }) => {
    if (code === "NOT_FOUND") return errorResponse(notFound());
    if (isUnexpected(error)) {
      const { path } = requestPath(request.url);
      services.log.error("request failed", { service: "http", uri: path, err: error });
    }
    return errorResponse(error);
  });
  const cache = new ResponseCache(services.clock);
  const throttle = new ListThrottle(services.clock);
  for (const route of resources.flatMap((resource) => resource.routes)) {
    for (const path of pathsOf(route)) {
      const response = ({
        request,
      }: {
        readonly request: Request;
      }): Response | Promise<Response> => {
        const context = contexts.get(request);
        if (context === undefined) throw new Error("the router was given another request");
        const call = routeRequestOf(request, path, context);
        const begin = (): Response | Promise<Response> => {
          if (route.isCacheable !== true) return route.handler(call, services);
          return cache.respond(call, () => route.handler(call, services));
        };
        return (isList(route) ? throttle.acquire()?.then(begin) : undefined) ?? begin();
      };
      app.route(route.method, path, response, { parse: "none" });
    }
  }
  return (request, context) => {
    const httpRequest = plainUrl(request);
    contexts.set(httpRequest, context);
    return app.handle(httpRequest);
  };
}

/** True for a GET route whose path does not end in a parameter. */
function isList({ method, path }: Route): boolean {
  return method === "GET" && !/\/[:*][^/]*$/.test(path);
}

function routeRequestOf(
  request: Request,
  pattern: string,
  { peer, user }: RequestContext,
): RouteRequest {
  const target = requestPath(request.url);
  return {
    request,
    params: pathParams(pattern, target.path),
    rest: restParts(pattern, target.path),
    query: new URLSearchParams(target.query),
    uri: stableUri(target),
    user,
    sender: () => peer.address,
    keepOpen: () => peer.keepOpen(),
  };
}
