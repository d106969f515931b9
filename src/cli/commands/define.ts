/**
 * `define`: creates a task, or changes it when it exists.
 *
 * A running task is stopped and started again so that the change takes effect, unless `-no-reload` is given.
 */

import { MISSING_DBRP } from "#lib/api-error-texts.ts";
import type { DefinitionFile } from "#lib/formats/definition-file.ts";
import {
  type ApiClient,
  ApiError,
  type JsonRecord,
  pathPart,
  record,
  text,
} from "../api-client/api.ts";
import { parseDbrp } from "../arguments/dbrp-flag.ts";
import type { Flags } from "../arguments/flags.ts";
import { TASK_TYPES } from "../arguments/positionals.ts";
import { typeProperty } from "../arguments/type-flag.ts";
import { type Command, type CommandContext, UsageError } from "../command.ts";
import { command } from "../command-tree.ts";
import { report } from "../output/output.ts";
import { type LocalScript, withScriptExcerpt } from "../output/script-error.ts";

const FLAGS = {
  tick: "text",
  type: "text",
  dbrp: "list",
  template: "text",
  vars: "text",
  file: "text",
  "no-reload": "boolean",
  cluster: "boolean",
  force: "boolean",
} as const;

const DEFINITION_FLAGS = ["tick", "type", "dbrp", "template", "vars", "file"] as const;

export const define: Command = command({
  name: "define",
  summary: "Create or update a task.",
  help: `Usage: kapacitor define TASK_ID [options]

Creates a task, or updates it. A running task is restarted.

Options:
  -tick PATH        TICKscript file.
  -type TYPE        stream or batch; default: inferred from the script.
  -dbrp DB.RP       Database and retention policy, e.g. telegraf.autogen or "my db"."my rp".
                    Repeatable; replaces the task's existing dbrps.
  -template ID      Use a template instead of a script.
  -vars PATH        JSON file of values for the template's vars.
  -file PATH        YAML or JSON file with template-id, dbrps and vars; replaces the options above.
  -no-reload        Do not restart a running task.
  -force            Restart the task even if a service that the script uses is disabled.
  -cluster          Create a cluster task, which moves to another member when one fails. All members
                    must receive the points. Without -cluster, a new task runs on the member at -url.

Examples:
  $ kapacitor define cpu -tick cpu.tick -dbrp telegraf.autogen
  $ kapacitor define cpu_host_a -file cpu_host_a.yaml
  $ kapacitor define cpu -tick cpu.tick -cluster`,
  json: "the task, as returned by GET /kapacitor/v1/tasks/ID",
  changes: true,
  flags: FLAGS,
  flagValues: {
    tick: "file",
    type: TASK_TYPES,
    template: "templates",
    vars: "file",
    file: "file",
  },
  positionals: { each: ["tasks"] },
  run: defineTask,
});

async function defineTask(flags: Flags, context: CommandContext): Promise<void> {
  const [id, ...more] = flags.rest;
  // Upstream treats `-no-reload` without any definition flag as a usage error.
  const isNoReloadAlone =
    flags.isSet("no-reload") && !DEFINITION_FLAGS.some((name) => flags.text(name) !== undefined);
  if (id === undefined || more.length > 0 || isNoReloadAlone) {
    throw new UsageError(`Must provide a task ID.${missingFlagHint(flags.rest)}`);
  }
  const shared = flags.isSet("cluster") ? { cluster: true } : {};
  const definition = { ...(await readDefinitionFlags(id, flags, context)), ...shared };
  const existing = await findTask(context.api, id);
  const wasRunning = existing !== undefined && text(existing, "status") === "enabled";
  const path = `/tasks/${pathPart(id)}`;
  let defined: unknown;
  await withScriptExcerpt(scriptOf(definition), async () => {
    defined = await (existing === undefined
      ? context.api.post("/tasks", { id, ...definition, status: "disabled" })
      : wasRunning && !flags.isSet("no-reload")
        ? context.api.restart(path, definition, flags.isSet("force"))
        : context.api.patch(path, definition)
    ).catch(addDbrpHint);
  });
  report(context, record(defined), []);
}

/** A file name among the positionals usually means that its flag was forgotten. */
function missingFlagHint(args: readonly string[]): string {
  const file = args.find((arg) => /\.(tick|ya?ml|json)$/i.test(arg));
  if (file === undefined) return "";
  const flag = /\.tick$/i.test(file) ? "-tick" : "-file";
  const id = args.find((arg) => arg !== file) ?? "TASK_ID";
  return ` Put ${flag} before ${file}: kapacitor define ${id} ${flag} ${file}`;
}

/** Adds the CLI flag to upstream's error, whose text is part of the API. */
function addDbrpHint(error: unknown): never {
  if (!(error instanceof ApiError) || !error.message.endsWith(MISSING_DBRP)) throw error;
  const hint = `with -dbrp DB.RP, or dbrp "DB"."RP" in the script`;
  throw new ApiError(error.status, `${error.message}: ${hint}`, { cause: error });
}

function scriptOf({ script, vars }: JsonRecord): LocalScript | undefined {
  return typeof script === "string" ? { text: script, template: false, vars } : undefined;
}

function findTask(api: ApiClient, id: string): Promise<JsonRecord | undefined> {
  return api.find(`/tasks/${pathPart(id)}`, {
    "dot-view": "attributes",
    "replay-id": "",
    "script-format": "formatted",
  });
}

async function readDefinitionFlags(
  id: string,
  flags: Flags,
  { environment }: CommandContext,
): Promise<Record<string, unknown>> {
  const file = flags.text("file");
  if (file !== undefined) {
    const { readDefinition } = await import("#lib/formats/definition-file.ts");
    const definition = readDefinition(file, environment.readFile(file));
    const named = definition["id"];
    if (typeof named === "string" && named !== "" && named !== id) {
      throw new Error(`Task id given on command line does not match id in ${file}`);
    }
    return fromFile(definition);
  }
  const tick = flags.text("tick");
  const vars = flags.text("vars");
  const dbrps = flags.list("dbrp").map(parseDbrp);
  const script = tick === undefined ? {} : { script: environment.readFile(tick) };
  const own = {
    ...typeProperty(flags),
    ...script,
    ...(dbrps.length > 0 ? { dbrps } : {}),
  };
  const inVars = vars === undefined ? {} : await varsFile(vars, environment.readFile(vars));
  return { ...inVars, ...own, ...optional("template-id", flags.text("template")) };
}

/** A vars file is a map of vars, or a whole definition without a script. */
async function varsFile(path: string, content: string): Promise<Record<string, unknown>> {
  const { readVars } = await import("#lib/formats/definition-file.ts");
  const definition = readVars(path, content);
  return definition.kind === "vars" ? { vars: definition.vars } : fromFile(definition.definition);
}

function fromFile(definition: DefinitionFile): Record<string, unknown> {
  const body: Record<string, unknown> = {};
  for (const key of ["template-id", "dbrps", "vars"]) {
    if (definition[key] !== undefined) body[key] = definition[key];
  }
  if (body["vars"] !== undefined) record(body["vars"]);
  return body;
}

function optional(key: string, value: string | undefined): Record<string, string> {
  return value === undefined ? {} : { [key]: value };
}
