/** `/subscriptions`: repairs the InfluxDB subscriptions now. */

import { errorMessage } from "#lib/errors.ts";
import { failure } from "../errors.ts";
import { noContent } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

export const subscriptions = defineResource({
  name: "subscriptions",
  doc: "InfluxDB subscriptions.",
  routes: [
    {
      method: "POST",
      path: "/subscriptions",
      summary: "Creates missing subscriptions and drops old ones.",
      responses: { 204: "done", 500: "error" },
      handler: relink,
    },
  ],
});

async function relink(_call: RouteRequest, services: HttpServices): Promise<Response> {
  try {
    await services.subscriptions.relink();
  } catch (error) {
    throw failure(`failed to link subscriptions: ${errorMessage(error)}`);
  }
  return noContent();
}
