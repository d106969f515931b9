/** `show`: everything about one task. */

import {
  type ApiClient,
  ApiFailure,
  type JsonRecord,
  pathPart,
  record,
  records,
  text,
} from "../api-client/api.ts";
import { nearestTask } from "../api-client/matching.ts";
import type { Flags } from "../arguments/flags.ts";
import { type Command, type CommandContext, UsageError } from "../command.ts";
import { command } from "../command-tree.ts";
import { formatDbrps, formatMembers, formatServerTime, left, report } from "../output/output.ts";
import { tableLines } from "../output/table.ts";
import { findEmptiness, findTrouble } from "../output/task-status.ts";
import { formatVar } from "../output/var-value.ts";

export const show: Command = command({
  name: "show",
  summary: "Show everything about a task.",
  help: `Usage: kapacitor show [-replay REPLAY_ID] [-result NAME] TASK_ID

Shows the state, the script, the vars and the graph of a task, with the number of points at each node.

Options:
  -replay ID        Show the numbers of a running replay of the task.
  -result NAME      Show the data of httpOut('NAME') instead.

Examples:
  $ kapacitor show cpu_alert
  $ kapacitor show -result top10 cpu_alert`,
  json: "the task as GET /kapacitor/v1/tasks/TASK_ID gives it; with -result what TASK_ID/NAME gives",
  flags: { replay: "text", result: "text" },
  flagValues: { replay: "replays" },
  words: { each: ["tasks"] },
  run: showTask,
});

async function showTask(flags: Flags, context: CommandContext) {
  const { api } = context;
  const [id] = flags.rest;
  if (id === undefined || flags.rest.length !== 1) throw new UsageError("Must specify one task ID");
  const result = flags.text("result");
  if (result !== undefined) return showResult(id, result, context);
  const task = await api
    .get(`/tasks/${pathPart(id)}`, {
      "dot-view": "attributes",
      "replay-id": flags.text("replay") ?? "",
      "script-format": "formatted",
    })
    .catch((error: unknown) => failWithNear(error, id, api));
  const time = (key: string) => formatServerTime(text(task, key));
  // An error that keeps it from running has its own line.
  const trouble = await findTrouble({ ...task, error: "" }, api);
  const empty = trouble.text === "" ? await findEmptiness(task, api) : "";
  const lines = [
    `ID: ${text(task, "id")}`,
    `Error: ${text(task, "error")}`,
    `Template: ${text(task, "template-id")}`,
    `Type: ${text(task, "type")}`,
    `Status: ${text(task, "status")}`,
    `Executing: ${text(task, "executing")}`,
    ...(task["members"] === undefined ? [] : [`Members: ${formatMembers(task)}`]),
    ...(trouble.text === "" ? [] : [`Errors: ${trouble.text}`]),
    ...(empty === "" ? [] : [`Gets nothing: ${empty}`]),
    `Created: ${time("created")}`,
    `Modified: ${time("modified")}`,
    `LastEnabled: ${time("last-enabled")}`,
    `Databases Retention Policies: ${formatDbrps(task)}`,
    `TICKscript:\n${text(task, "script")}`,
    ...varsTable(record(task["vars"] ?? {})),
    `DOT:\n${text(task, "dot")}`,
  ];
  const failing = lines.findIndex((line) => /^(Errors|Gets nothing): /.test(line));
  const stands = trouble.isFailing || empty !== "";
  report(context, task, lines, new Map(stands ? [[failing, "red"]] : []));
}

/** A mistyped ID leads to the task that is meant. */
async function failWithNear(error: unknown, id: string, api: ApiClient): Promise<never> {
  if (!(error instanceof ApiFailure) || error.message !== "no task exists") throw error;
  const near = await nearestTask(api, id);
  if (near === undefined) throw error;
  const message = `${error.message}; did you mean ${near}?`;
  throw new ApiFailure(error.status, message, { cause: error });
}

/** Groups of one shape are one table, with their tags as first columns. */
async function showResult(id: string, name: string, context: CommandContext): Promise<void> {
  const { api } = context;
  const path = name.split("/").map(pathPart).join("/");
  const answer = await api.find(`/tasks/${pathPart(id)}/${path}`);
  if (answer === undefined) {
    // Says it when there is no such task at all.
    await api.get(`/tasks/${pathPart(id)}`, { fields: "id" });
    throw new Error(`task ${id} does not run, or has no httpOut('${name}')`);
  }
  const series = records(answer, "series").map((one) => ({
    tags: record(one["tags"] ?? {}),
    columns: listIn(one, "columns").map(String),
    values: listIn(one, "values").filter(Array.isArray),
  }));
  const tags = [...new Set(series.flatMap((one) => Object.keys(one.tags)))];
  const columns = [...new Set(series.flatMap((one) => one.columns))];
  const rows = series.flatMap((one) =>
    one.values.map((row: readonly unknown[]) => [
      ...tags.map((tag) => text(one.tags, tag)),
      ...columns.map((column) => String(row[one.columns.indexOf(column)] ?? "")),
    ]),
  );
  const lines =
    series.length === 0 ? ["No data has come yet."] : tableLines([...tags, ...columns], rows);
  report(context, answer, lines);
}

function listIn(from: JsonRecord, key: string): readonly unknown[] {
  const value = from[key];
  return Array.isArray(value) ? value : [];
}

function varsTable(vars: JsonRecord): string[] {
  const names = Object.keys(vars).sort();
  if (names.length === 0) return [];
  const line = (name: string, type: string, value: string) =>
    left(name, 30) + left(type, 10) + left(value, 40);
  return [
    "Vars:",
    line("Name", "Type", "Value"),
    ...names.map((name) => {
      const each = record(vars[name]);
      return line(name, text(each, "type"), formatVar(each));
    }),
  ];
}
