/** `/udfs`: what the functions of `[udf.functions]` say of themselves, so that tools can check scripts that use them. */

import { answerJson } from "../response.ts";
import { type Call, defineResource } from "../route.ts";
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
      answers: {
        200: '{"udfs": [{"name", "wants", "provides", "options": {"<name>": ["<type>"]}}]}',
      },
      answer: list,
    },
  ],
});

function list(_call: Call, { udfs }: HttpServices): Response {
  const listed = [...udfs].map(([name, { wants, provides, options }]) => ({
    name,
    wants,
    provides,
    options: Object.fromEntries(options),
  }));
  return answerJson({ udfs: listed });
}
