/**
 * `/udfs`: the signatures of the configured UDFs, so that tools can check scripts that call them.
 */

import { jsonResponse } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

export const udfs = defineResource({
  name: "udfs",
  doc: "User-defined functions.",
  routes: [
    {
      method: "GET",
      path: "/udfs",
      summary:
        "Lists the user-defined functions of this member with their input, output and options.",
      responses: {
        200: '{"udfs": [{"name", "wants", "provides", "options": {"<name>": ["<type>"]}}]}',
      },
      handler: list,
    },
  ],
});

function list(_call: RouteRequest, { udfs }: HttpServices): Response {
  const listed = [...udfs].map(([name, { wants, provides, options }]) => ({
    name,
    wants,
    provides,
    options: Object.fromEntries(options),
  }));
  return jsonResponse({ udfs: listed });
}
