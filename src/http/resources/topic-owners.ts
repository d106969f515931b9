/**
 * `/cluster/owners/*`: the owners of a topic and their queues, for `kapacitorctl topic owners`. An
 * extension.
 */

import type { OwnerReport } from "#alert/ports.ts";
import { badRequest } from "../errors.ts";
import { jsonResponse } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

export const topicOwners = defineResource({
  name: "topic-owners",
  doc: "The members that send a topic's notifications.",
  routes: [
    {
      method: "GET",
      path: "/cluster/owners/*",
      summary: "Lists the members in the topic's failover order, with their queues.",
      responses: {
        200:
          '{"topic", "members": [{"id", "api-address", "status", "home", "acting", "answered", ' +
          '"handlers", "pending", "sending"}]}. The last three are null for a member that did not ' +
          "respond",
        400: "error",
      },
      handler: showOwners,
    },
  ],
});

async function showOwners(call: RouteRequest, { topicReads }: HttpServices): Promise<Response> {
  const topic = call.params["*"] ?? "";
  if (topic === "") throw badRequest("must specify a topic on path");
  const members = await topicReads.owners(topic);
  return jsonResponse({ topic, members: members.map(ownerJson) });
}

function ownerJson({ id, apiAddress, status, home, acting, duties }: OwnerReport): unknown {
  return {
    id,
    "api-address": apiAddress,
    status,
    home,
    acting,
    answered: duties !== undefined,
    handlers: duties?.handlers ?? null,
    pending: duties?.pending ?? null,
    sending: duties?.sending ?? null,
  };
}
