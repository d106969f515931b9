/** `/subscriptions`: repairs the InfluxDB subscriptions now. */

import { errorMessage } from "#lib/errors.ts";
import { failure } from "../errors.ts";
import { answerNothing } from "../response.ts";
import { type Call, defineResource } from "../route.ts";
import type { HttpServices } from "../services.ts";

export const subscriptions = defineResource({
  name: "subscriptions",
  doc: "InfluxDB subscriptions.",
  routes: [
    {
      method: "POST",
      path: "/subscriptions",
      summary: "Creates missing subscriptions and drops old ones.",
      answers: { 204: "done", 500: "error" },
      answer: relink,
    },
  ],
});

async function relink(_call: Call, services: HttpServices): Promise<Response> {
  try {
    await services.subscriptions.relink();
  } catch (error) {
    throw failure(`failed to link subscriptions: ${errorMessage(error)}`);
  }
  return answerNothing();
}
