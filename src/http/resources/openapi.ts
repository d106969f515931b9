/** `/openapi.json`: an OpenAPI 3.0.3 document generated from the route definitions. */

import { errorSchema, RESPONSE_SCHEMAS } from "../answer-schemas.ts";
import { API_ROOT, jsonResponse } from "../response.ts";
import { defineResource, type Resource, type Route } from "../route.ts";
import type { HttpServices } from "../services.ts";

/** Takes the other resources as a parameter, because it describes them. */
export function openapiOf(others: readonly Resource[]): Resource {
  return defineResource({
    name: "openapi",
    doc: "The OpenAPI document.",
    routes: [
      {
        method: "GET",
        path: "/openapi.json",
        summary: "Describes every route in the OpenAPI format.",
        responses: { 200: "OpenAPI 3.0 document" },
        handler: (_call, services) => jsonResponse(describe(others, services)),
      },
    ],
  });
}

function describe(others: readonly Resource[], services: HttpServices): unknown {
  const paths: Record<string, Record<string, unknown>> = {};
  for (const resource of others) {
    for (const route of resource.routes) {
      const path = openapiPath(route);
      const operations = paths[path] ?? {};
      operations[route.method.toLowerCase()] = operation(route, resource);
      paths[path] = operations;
    }
  }
  return {
    openapi: "3.0.3",
    info: { title: "Kapacitor", version: services.version.api },
    tags: others.map(({ name, doc }) => ({ name, description: doc })),
    paths,
  };
}

function openapiPath(route: Route): string {
  const root = route.root === "preview" ? "/kapacitor/v1preview" : API_ROOT;
  return root + route.path.replace(/:(\w+)/g, "{$1}").replace(/\*$/, "{id}");
}

function operation(route: Route, resource: Resource): unknown {
  const inPath = [...openapiPath(route).matchAll(/\{(\w+)\}/g)].map(([, name]) => ({
    name,
    in: "path",
    required: true,
    schema: { type: "string" },
  }));
  const inQuery = Object.entries(route.query ?? {}).map(([name, description]) => ({
    name,
    in: "query",
    description,
    schema: { type: "string" },
  }));
  const responses = Object.entries(route.responses).map(([status, description]) => {
    const name = `${route.method} ${route.path} ${status}`;
    const schema = Number(status) >= 400 ? errorSchema(route.path) : RESPONSE_SCHEMAS[name];
    const content = schema === undefined ? {} : { content: { "application/json": { schema } } };
    return [status, { description, ...content }];
  });
  return {
    tags: [resource.name],
    summary: route.summary,
    parameters: [...inPath, ...inQuery],
    ...(route.body === undefined
      ? {}
      : { requestBody: { content: { "application/json": { schema: route.body } } } }),
    responses: Object.fromEntries(responses),
  };
}
