/** `/scripts`: diagnostics, formatting and completions for TICKscript editors. An extension. */

import { Type } from "@sinclair/typebox";
import { errorMessage } from "#lib/errors.ts";
import { checked } from "#tasks/request-body.ts";
import { badRequest } from "../errors.ts";
import { jsonOf } from "../middleware/body.ts";
import { compactJsonResponse } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

const ScriptBody = Type.Object({ script: Type.String() });

export const scripts = defineResource({
  name: "scripts",
  doc: "Support for TICKscript editors. Nothing is stored.",
  routes: [
    {
      method: "POST",
      path: "/scripts/vet",
      summary: "Checks a script for errors, like `kapacitor vet`.",
      body: ScriptBody,
      responses: {
        200: "the errors with their positions; for a valid script, also its vars and nodes",
        400: "error",
      },
      handler: async (call, { language }) =>
        compactJsonResponse(language.vet(await scriptOf(call))),
    },
    {
      method: "POST",
      path: "/scripts/format",
      summary: "Formats a script, like `kapacitor fmt`.",
      body: ScriptBody,
      responses: { 200: '{"script"}', 400: "error" },
      handler: format,
    },
    {
      method: "GET",
      path: "/scripts/words",
      summary:
        "Lists the nodes, their properties and the functions that scripts may call, with their help.",
      responses: { 200: '{"nodes", "udfs", "functions"}' },
      handler: (_call, { language }) => compactJsonResponse(language.words()),
    },
  ],
});

async function format(call: RouteRequest, { language }: HttpServices): Promise<Response> {
  const script = await scriptOf(call);
  try {
    return compactJsonResponse({ script: language.format(script) });
  } catch (error) {
    throw badRequest(errorMessage(error));
  }
}

const scriptOf = async ({ request }: RouteRequest): Promise<string> =>
  checked(ScriptBody, await jsonOf(request)).script;
