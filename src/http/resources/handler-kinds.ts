/** `/alerts/kinds`: the handler kinds and their options, for the web UI's forms. */

import { HANDLER_KINDS } from "#handlers/kinds/registry.ts";
import { optionDocs } from "#handlers/options/option-docs.ts";
import { jsonResponse } from "../response.ts";
import { defineResource } from "../route.ts";

export const handlerKinds = defineResource({
  name: "handler-kinds",
  doc: "Kinds of alert handlers.",
  routes: [
    {
      method: "GET",
      path: "/alerts/kinds",
      summary: "Lists the kinds of alert handlers with their options.",
      responses: { 200: '{"kinds": [{"name", "doc", "options": [{"name", "takes", "doc"}]}]}' },
      handler: list,
    },
  ],
});

function list(): Response {
  const kinds = HANDLER_KINDS.map((kind) => ({
    name: kind.kind,
    doc: kind.doc,
    options: optionDocs(kind),
  }));
  return jsonResponse({ kinds });
}
