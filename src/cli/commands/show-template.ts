/** `show-template`: everything about one template. */

import { type JsonRecord, pathPart, record, text } from "../api-client/api.ts";
import type { Parsed } from "../arguments/definitions.ts";
import { positional } from "../arguments/definitions.ts";
import type { Command, CommandContext } from "../command.ts";
import { command } from "../command.ts";
import { UsageError } from "../errors.ts";
import { formatServerTime, left, report } from "../output/output.ts";
import { formatVar } from "../output/var-value.ts";

export const showTemplate: Command = command({
  name: "show-template",
  summary: "Show the details of a template.",
  description: `Shows a template: script, vars with their defaults, and graph.`,
  examples: ["kapacitor show-template generic_mean"],
  json: "the template, as returned by GET /kapacitor/v1/templates/TEMPLATE_ID",
  args: { id: positional("TEMPLATE_ID", "templates") },
  run: printTemplate,
});

async function printTemplate({ rest }: Parsed, context: CommandContext) {
  const { api } = context;
  const [id, ...more] = rest;
  if (id === undefined || more.length > 0) throw new UsageError("Must specify one template ID");
  const template = await api.get(`/templates/${pathPart(id)}`, { "script-format": "formatted" });
  const lines = [
    `ID: ${text(template, "id")}`,
    `Error: ${text(template, "error")}`,
    `Type: ${text(template, "type")}`,
    `Created: ${formatServerTime(text(template, "created"))}`,
    `Modified: ${formatServerTime(text(template, "modified"))}`,
    `TICKscript:\n${text(template, "script")}`,
    "Vars:",
    ...varsTable(record(template["vars"] ?? {})),
    `DOT:\n${text(template, "dot")}`,
  ];
  report(context, template, lines);
}

function varsTable(vars: JsonRecord): string[] {
  const line = (name: string, type: string, value: string, description: string) =>
    left(name, 30) + left(type, 10) + left(value, 40) + left(description, 40);
  return [
    line("Name", "Type", "Default Value", "Description"),
    ...Object.keys(vars)
      .sort()
      .map((name) => {
        const each = record(vars[name]);
        const isRequired = each["value"] === null && text(each, "type") !== "star";
        const value = isRequired ? "<required>" : formatVar(each);
        return line(name, text(each, "type"), value, text(each, "description"));
      }),
  ];
}
