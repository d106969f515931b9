/** `/silences/plans`: silences that repeat each week. Ours. */

import type { SilencePlan } from "#alert/silences/recurring-silence.ts";
import { isRecord } from "#lib/is-record.ts";
import { unknown } from "../errors.ts";
import { answerJson, answerNothing } from "../response.ts";
import { type Call, defineResource } from "../route.ts";
import type { HttpServices } from "../services.ts";
import { definitionOf, done } from "./people.ts";

export const silencePlans = defineResource({
  name: "silence-plans",
  doc: "Plans that repeat silences each week. Their silences are made a day ahead and stand among the others.",
  routes: [
    {
      method: "GET",
      path: "/silences/plans",
      summary: "Lists plans by ID.",
      answers: { 200: '{"plans": […]}' },
      answer: (_, { plans }) => answerJson({ plans: plans.list() }),
    },
    {
      method: "GET",
      path: "/silences/plans/:id",
      summary: "Shows a plan.",
      answers: { 200: "the plan", 404: "error" },
      answer: (call, services) => answerJson(planOf(call, services)),
    },
    {
      method: "PUT",
      path: "/silences/plans/:id",
      summary:
        'Creates or replaces a plan: matchers as those of a silence, zone, hours such as "sun 02:00-04:00", and maybe author, comment.',
      answers: { 200: "the plan", 400: "error", 503: "there are too many" },
      answer: putPlan,
    },
    {
      method: "DELETE",
      path: "/silences/plans/:id",
      summary: "Deletes a plan, and ends its silences.",
      answers: { 204: "gone", 404: "error" },
      async answer({ params }, { plans }) {
        done(await plans.delete(params["id"] ?? ""));
        return answerNothing();
      },
    },
  ],
});

function planOf({ params }: Call, { plans }: HttpServices): SilencePlan {
  const plan = plans.list().find(({ id }) => id === params["id"]);
  if (plan === undefined) throw unknown(`there is no plan ${params["id"]}`);
  return plan;
}

async function putPlan(call: Call, { plans, settings }: HttpServices): Promise<Response> {
  const given = await definitionOf(call, "plan");
  const isMap = isRecord(given);
  const named: Readonly<Record<string, unknown>> = isMap ? { ...given } : {};
  // People who have signed in need not sign again.
  const author = named["author"] || (settings.authEnabled ? call.user.name : "");
  return answerJson(done(await plans.save(isMap ? { ...given, author } : given)));
}
