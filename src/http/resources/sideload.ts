/** `/sideload/reload`: reloads the sources of all sideload nodes. */

import { errorMessage } from "#lib/errors.ts";
import { failure } from "../errors.ts";
import { noContent } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

export const sideload = defineResource({
  name: "sideload",
  doc: "Sources of sideload nodes.",
  routes: [
    {
      method: "POST",
      path: "/sideload/reload",
      summary:
        "Reads all sideload sources again. A source that cannot be read keeps its old values.",
      responses: { 204: "done", 500: "error" },
      handler: reload,
    },
  ],
});

async function reload(_call: RouteRequest, services: HttpServices): Promise<Response> {
  try {
    await services.sideloads.reload();
  } catch (error) {
    throw failure(`failed to reload sideload sources: ${errorMessage(error)}`);
  }
  return noContent();
}
