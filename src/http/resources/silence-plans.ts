/** `/silences/plans`: recurring silences (maintenance windows). An extension. */

import type { SilencePlan } from "#alert/silences/recurring-silence.ts";
import { isRecord } from "#lib/is-record.ts";
import { unknown } from "../errors.ts";
import { jsonResponse, noContent } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";
import { definitionOf, unwrapEdit } from "./people.ts";

export const silencePlans = defineResource({
  name: "silence-plans",
  doc: "Plans that repeat silences each week. Their silences are made a day ahead and stand among the others.",
  routes: [
    {
      method: "GET",
      path: "/silences/plans",
      summary: "Lists plans by ID.",
      responses: { 200: '{"plans": […]}' },
      handler: (_, { plans }) => jsonResponse({ plans: plans.list() }),
    },
    {
      method: "GET",
      path: "/silences/plans/:id",
      summary: "Shows a plan.",
      responses: { 200: "the plan", 404: "error" },
      handler: (call, services) => jsonResponse(planOf(call, services)),
    },
    {
      method: "PUT",
      path: "/silences/plans/:id",
      summary:
        'Creates or replaces a plan: matchers as those of a silence, zone, hours such as "sun 02:00-04:00", and maybe author, comment.',
      responses: { 200: "the plan", 400: "error", 503: "there are too many" },
      handler: putPlan,
    },
    {
      method: "DELETE",
      path: "/silences/plans/:id",
      summary: "Deletes a plan, and ends its silences.",
      responses: { 204: "gone", 404: "error" },
      async handler({ params }, { plans }) {
        unwrapEdit(await plans.delete(params["id"] ?? ""));
        return noContent();
      },
    },
  ],
});

function planOf({ params }: RouteRequest, { plans }: HttpServices): SilencePlan {
  const plan = plans.list().find(({ id }) => id === params["id"]);
  if (plan === undefined) throw unknown(`there is no plan ${params["id"]}`);
  return plan;
}

async function putPlan(call: RouteRequest, { plans, settings }: HttpServices): Promise<Response> {
  const given = await definitionOf(call, "plan");
  const isMap = isRecord(given);
  const named: Readonly<Record<string, unknown>> = isMap ? { ...given } : {};
  // The author defaults to the authenticated user.
  const author = named["author"] || (settings.authEnabled ? call.user.name : "");
  return jsonResponse(unwrapEdit(await plans.save(isMap ? { ...given, author } : given)));
}
