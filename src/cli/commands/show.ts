/** `show`: everything about one task. */

import {
  type ApiClient,
  ApiError,
  type JsonRecord,
  pathPart,
  record,
  records,
  text,
} from "../api-client/api.ts";
import { nearestTask } from "../api-client/matching.ts";
import type { Parsed } from "../arguments/definitions.ts";
import { positional, string } from "../arguments/definitions.ts";
import type { Command, CommandContext } from "../command.ts";
import { command } from "../command.ts";
import { UsageError } from "../errors.ts";
import { formatDbrps, formatMembers, formatServerTime, left, report } from "../output/output.ts";
import { tableLines } from "../output/table.ts";
import { fetchNoDataReason, fetchTaskHealth } from "../output/task-status.ts";
import { formatVar } from "../output/var-value.ts";

const ARGS = {
  id: positional("TASK_ID", "tasks"),
  replay: string("ID", "Show the statistics of a running replay of the task.", "replays"),
  result: string("NAME", "Show the data of httpOut('NAME') instead."),
};

export const show: Command = command({
  name: "show",
  summary: "Show the details of a task.",
  description: `Shows the state, the script, the vars and the graph of a task, with the number of points at each node.`,
  examples: ["kapacitor show cpu_alert", "kapacitor show -result top10 cpu_alert"],
  json: "the task, as returned by GET /kapacitor/v1/tasks/TASK_ID; with -result, the response of TASK_ID/NAME",
  args: ARGS,
  run: showTask,
});

async function showTask(args: Parsed<typeof ARGS>, context: CommandContext) {
  const { api } = context;
  const [id] = args.rest;
  if (id === undefined || args.rest.length !== 1) throw new UsageError("Must specify one task ID");
  const result = args.result;
  if (result !== undefined) return showResult(id, result, context);
  const task = await api
    .get(`/tasks/${pathPart(id)}`, {
      "dot-view": "attributes",
      "replay-id": args.replay ?? "",
      "script-format": "formatted",
    })
    .catch((error: unknown) => failWithSuggestion(error, id, api));
  const time = (key: string) => formatServerTime(text(task, key));
  // An error that stops the task is shown on the `Error:` line instead.
  const health = await fetchTaskHealth({ ...task, error: "" }, api);
  const noDataReason = health.text === "" ? await fetchNoDataReason(task, api) : "";
  const summary = [
    `ID: ${text(task, "id")}`,
    `Error: ${text(task, "error")}`,
    `Template: ${text(task, "template-id")}`,
    `Type: ${text(task, "type")}`,
    `Status: ${text(task, "status")}`,
    `Executing: ${text(task, "executing")}`,
    ...(task["members"] === undefined ? [] : [`Members: ${formatMembers(task)}`]),
  ];
  const lines = [
    ...summary,
    ...(health.text === "" ? [] : [`Errors: ${health.text}`]),
    ...(noDataReason === "" ? [] : [`No data: ${noDataReason}`]),
    `Created: ${time("created")}`,
    `Modified: ${time("modified")}`,
    `LastEnabled: ${time("last-enabled")}`,
    `Databases Retention Policies: ${formatDbrps(task)}`,
    `TICKscript:\n${text(task, "script")}`,
    ...varsTable(record(task["vars"] ?? {})),
    `DOT:\n${text(task, "dot")}`,
  ];
  const isHighlighted = health.isFailing || noDataReason !== "";
  report(context, task, lines, new Map(isHighlighted ? [[summary.length, "red"]] : []));
}

/** Suggests the closest task ID. The error text is upstream's and is part of the API. */
async function failWithSuggestion(error: unknown, id: string, api: ApiClient): Promise<never> {
  if (!(error instanceof ApiError) || error.message !== "no task exists") throw error;
  const near = await nearestTask(api, id);
  if (near === undefined) throw error;
  const message = `${error.message}; did you mean ${near}?`;
  throw new ApiError(error.status, message, { cause: error });
}

/** Prints all series as one table, with their tags in the first columns. */
async function showResult(id: string, name: string, context: CommandContext): Promise<void> {
  const { api } = context;
  const path = name.split("/").map(pathPart).join("/");
  const response = await api.find(`/tasks/${pathPart(id)}/${path}`);
  if (response === undefined) {
    // Throws the server's error if the task does not exist.
    await api.get(`/tasks/${pathPart(id)}`, { fields: "id" });
    throw new Error(`task ${id} is not running, or has no httpOut('${name}')`);
  }
  const series = records(response, "series").map((one) => ({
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
  const lines = series.length === 0 ? ["No data yet."] : tableLines([...tags, ...columns], rows);
  report(context, response, lines);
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
