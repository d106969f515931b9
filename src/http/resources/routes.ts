/**
 * `/:routes`: lists all paths and their methods, including the endpoints of running tasks.
 *
 * The path is literally `:routes`. The router treats it as a parameter, so the handler rejects
 * other values.
 */

import { notFound } from "../errors.ts";
import { API_ROOT, jsonResponse } from "../response.ts";
import { defineResource, type Resource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

/** Takes the other resources as a parameter, because it lists them. */
export function routesOf(others: readonly Resource[]): Resource {
  return defineResource({
    name: "routes",
    doc: "The list of routes.",
    routes: [
      {
        method: "GET",
        path: "/:routes",
        summary: "Lists every route with its methods.",
        responses: { 200: "route → methods" },
        handler: (call, services) => listRoutes(call, services, others),
      },
    ],
  });
}

function listRoutes(
  call: RouteRequest,
  services: HttpServices,
  others: readonly Resource[],
): Response {
  if (call.params["routes"] !== ":routes") throw notFound();
  const methods: Record<string, string[]> = {};
  const note = (path: string, method: string): void => {
    const known = methods[path] ?? [];
    if (!known.includes(method)) known.push(method);
    methods[path] = known;
  };
  for (const route of others.flatMap((resource) => resource.routes)) {
    note(`${API_ROOT}${shown(route.path)}`, route.method);
  }
  for (const endpoint of services.engine.endpoints()) note(`${API_ROOT}/tasks/${endpoint}`, "GET");
  return jsonResponse(methods);
}

/** As in upstream, a trailing slash denotes a subtree. */
function shown(path: string): string {
  return path.endsWith("/*") ? path.slice(0, -1) : path;
}
