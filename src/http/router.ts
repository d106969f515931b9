/** Finds and runs the route of a request, with Elysia. Loaded when somebody asks for more than pings and writes. */

import { Elysia } from "elysia";
import type { Principal } from "#auth/permissions.ts";
import type { Peer } from "./app.ts";
import { errorResponse, isUnexpected, notFound } from "./errors.ts";
import { SingleFile } from "./middleware/list-throttle.ts";
import { pathParams, requestPath, restParts, stableUri } from "./middleware/request-path.ts";
import { SharedAnswers } from "./middleware/response-cache.ts";
import { resources } from "./resources/registry.ts";
import { type Call, pathsOf, type Route } from "./route.ts";
import type { HttpServices } from "./services.ts";

/** The data that a route gets beside its request. */
export interface Around {
  readonly peer: Peer;
  readonly user: Principal;
}

export type Router = (request: Request, around: Around) => Promise<Response>;

/** The router finds the path behind a fixed number of characters, those of `http://`. */
function plainUrl(request: Request): Request {
  const { url } = request;
  if (url.startsWith("http:")) return request;
  const rest = url.startsWith("/") ? `//localhost${url}` : url.slice("https:".length);
  return new Request(`http:${rest}`, request);
}

export function createRouter(services: HttpServices): Router {
  const around = new WeakMap<Request, Around>();
  const app = new Elysia({ strictPath: true, handler: { standardHostname: false } });
  app.onError(({ error, code, request }) => {
    if (code === "NOT_FOUND") return errorResponse(notFound());
    if (isUnexpected(error)) {
      const { path } = requestPath(request.url);
      services.log.error("request failed", { service: "http", uri: path, err: error });
    }
    return errorResponse(error);
  });
  const shared = new SharedAnswers(services.clock);
  const lists = new SingleFile(services.clock);
  for (const route of resources.flatMap((resource) => resource.routes)) {
    for (const path of pathsOf(route)) {
      const answer = ({ request }: { readonly request: Request }): Response | Promise<Response> => {
        const beside = around.get(request);
        if (beside === undefined) throw new Error("the router was given another request");
        const call = callOf(request, path, beside);
        const begin = (): Response | Promise<Response> => {
          if (route.isShared !== true) return route.answer(call, services);
          return shared.answer(call, () => route.answer(call, services));
        };
        return (isList(route) ? lists.turn()?.then(begin) : undefined) ?? begin();
      };
      app.route(route.method, path, answer, { parse: "none" });
    }
  }
  return (request, beside) => {
    const asked = plainUrl(request);
    around.set(asked, beside);
    return app.handle(asked);
  };
}

/** Does the route list many things? A path that ends in a name of the user's leads to one. */
function isList({ method, path }: Route): boolean {
  return method === "GET" && !/\/[:*][^/]*$/.test(path);
}

function callOf(request: Request, pattern: string, { peer, user }: Around): Call {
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
