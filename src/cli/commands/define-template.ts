/** `define-template`: creates a template, or changes it and all its tasks. */

import { pathPart, record } from "../api-client/api.ts";
import type { Flags } from "../arguments/flags.ts";
import { TASK_TYPES } from "../arguments/positionals.ts";
import { typeProperty } from "../arguments/type-flag.ts";
import { type Command, type CommandContext, UsageError } from "../command.ts";
import { command } from "../command-tree.ts";
import { report } from "../output/output.ts";
import { withScriptExcerpt } from "../output/script-error.ts";

export const defineTemplate: Command = command({
  name: "define-template",
  summary: "Create or update a template.",
  help: `Usage: kapacitor define-template TEMPLATE_ID -tick PATH [-type stream|batch]

Creates a template, or updates it and restarts its tasks.

Options:
  -tick PATH        TICKscript file.
  -type TYPE        stream or batch; default: inferred from the script.

Examples:
  $ kapacitor define-template generic_mean -tick mean.tick`,
  json: "the template, as returned by GET /kapacitor/v1/templates/ID",
  changes: true,
  flags: { tick: "text", type: "text" },
  flagValues: { tick: "file", type: TASK_TYPES },
  positionals: { each: ["templates"] },
  run: saveTemplate,
});

async function saveTemplate(flags: Flags, context: CommandContext): Promise<void> {
  const [id] = flags.rest;
  if (id === undefined) throw new UsageError("Must provide a template ID.");
  const { api, environment } = context;
  const tick = flags.text("tick");
  const script = tick === undefined ? undefined : environment.readFile(tick);
  const body = {
    ...typeProperty(flags),
    ...(script === undefined ? {} : { script }),
  };
  const path = `/templates/${pathPart(id)}`;
  const existing = await api.find(path, { "script-format": "formatted" });
  const localScript = script === undefined ? undefined : { text: script, template: true };
  await withScriptExcerpt(localScript, async () => {
    const defined = await (existing === undefined
      ? api.post("/templates", { id, ...body })
      : api.patch(path, body));
    report(context, record(defined), []);
  });
}
