/** `/sideload/reload`: reads the files of all sideload nodes anew. */

import { errorMessage } from "#lib/errors.ts";
import { failure } from "../errors.ts";
import { answerNothing } from "../response.ts";
import { type Call, defineResource } from "../route.ts";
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
      answers: { 204: "done", 500: "error" },
      answer: reload,
    },
  ],
});

async function reload(_call: Call, services: HttpServices): Promise<Response> {
  try {
    await services.sideloads.reload();
  } catch (error) {
    throw failure(`failed to reload sideload sources: ${errorMessage(error)}`);
  }
  return answerNothing();
}
