/** `/silences/plans`: recurring silences (maintenance windows). An extension. */

import type { RecurringSilence } from "#alert/silences/recurring-silence.ts";
import { isRecord } from "#lib/is-record.ts";
import { unknown } from "../errors.ts";
import { jsonResponse, noContent } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";
import { definitionOf, unwrapEdit } from "./people.ts";

export const silencePlans = defineResource({
  name: "silence-plans",
  doc: "Recurring silences (weekly maintenance windows). Each occurrence is created a day ahead and listed with the other silences.",
  routes: [
    {
      method: "GET",
      path: "/silences/plans",
      summary: "Lists recurring silences by ID.",
      responses: { 200: '{"plans": […]}' },
      handler: (_, { plans }) => jsonResponse({ plans: plans.list() }),
    },
    {
      method: "GET",
      path: "/silences/plans/:id",
      summary: "Shows a recurring silence.",
      responses: { 200: "the recurring silence", 404: "error" },
      handler: (call, services) => jsonResponse(planOf(call, services)),
    },
    {
      method: "PUT",
      path: "/silences/plans/:id",
      summary:
        'Creates or replaces a recurring silence: matchers, zone (time zone) and hours such as "sun 02:00-04:00", and optionally author and comment.',
      responses: { 200: "the recurring silence", 400: "error", 503: "the limit has been reached" },
      handler: putPlan,
    },
    {
      method: "DELETE",
      path: "/silences/plans/:id",
      summary: "Deletes a recurring silence and expires its silences.",
      responses: { 204: "deleted", 404: "error" },
      async handler({ params }, { plans }) {
        unwrapEdit(await plans.delete(params["id"] ?? ""));
        return noContent();
      },
    },
  ],
});

function planOf({ params }: RouteRequest, { plans }: HttpServices): RecurringSilence {
  const plan = plans.list().find(({ id }) => id === params["id"]);
  if (plan === undefined) throw unknown(`there is no recurring silence ${params["id"]}`);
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
