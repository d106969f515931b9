/** `/scripts`: what editors of TICKscript need: faults, layout, and the words of the language. Nothing is stored. Ours. */

import { Type } from "@sinclair/typebox";
import { errorMessage } from "#lib/errors.ts";
import { checked } from "#tasks/request-body.ts";
import { badRequest } from "../errors.ts";
import { jsonOf } from "../middleware/body.ts";
import { answerCompact } from "../response.ts";
import { type Call, defineResource } from "../route.ts";
import type { HttpServices } from "../services.ts";

const ScriptBody = Type.Object({ script: Type.String() });

export const scripts = defineResource({
  name: "scripts",
  doc: "For editors of TICKscript; nothing is stored.",
  routes: [
    {
      method: "POST",
      path: "/scripts/vet",
      summary: "Finds the mistakes of a script, as `kapacitor vet` does.",
      body: ScriptBody,
      answers: { 200: "faults with their places; without any also vars and nodes", 400: "error" },
      answer: async (call, { language }) => answerCompact(language.vet(await scriptOf(call))),
    },
    {
      method: "POST",
      path: "/scripts/format",
      summary: "Gives a script in the standard layout, as `kapacitor fmt` does.",
      body: ScriptBody,
      answers: { 200: '{"script"}', 400: "error" },
      answer: format,
    },
    {
      method: "GET",
      path: "/scripts/words",
      summary:
        "Lists the nodes, their properties and the functions that scripts may call, with their help.",
      answers: { 200: '{"nodes", "udfs", "functions"}' },
      answer: (_call, { language }) => answerCompact(language.words()),
    },
  ],
});

async function format(call: Call, { language }: HttpServices): Promise<Response> {
  const script = await scriptOf(call);
  try {
    return answerCompact({ script: language.format(script) });
  } catch (error) {
    throw badRequest(errorMessage(error));
  }
}

const scriptOf = async ({ request }: Call): Promise<string> =>
  checked(ScriptBody, await jsonOf(request)).script;
