/** Describes the trouble of a running task in a few words: a task can be enabled and executing, and fail on every point. */

import {
  type ApiClient,
  type JsonRecord,
  pathPart,
  record,
  records,
  text,
} from "../api-client/api.ts";

export interface Trouble {
  /** Empty when nothing is wrong. */
  readonly text: string;
  /** It does not run, or one of its nodes fails on everything that it gets. */
  readonly isFailing: boolean;
}

/** Of a task with its `stats`; the reasons are asked for when there are errors alone. */
export async function findTrouble(task: JsonRecord, api: ApiClient): Promise<Trouble> {
  if (troubleOf(task).text === "") return troubleOf(task);
  // Older members do not know the route.
  return troubleOf(task, await api.find(`/task-errors/${pathPart(text(task, "id"))}`));
}

/** The reason why a running task has got no points so far; empty where the server does not know it. */
export async function findEmptiness(task: JsonRecord, api: ApiClient): Promise<string> {
  const nodes = Object.values(record(record(task["stats"] ?? {})["node-stats"] ?? {})).map(record);
  const isEmpty = nodes.length > 0 && nodes.every((node) => Number(node["collected"] ?? 0) === 0);
  if (task["executing"] !== true || !isEmpty) return "";
  return text((await api.find(`/task-errors/${pathPart(text(task, "id"))}`)) ?? {}, "empty");
}

/** Of a task with its `error` and `stats`, and the last reason of each of its nodes. */
export function troubleOf(task: JsonRecord, reasons: JsonRecord = {}): Trouble {
  const error = text(task, "error");
  if (error !== "") return { text: error, isFailing: true };
  const nodes = Object.values(record(record(task["stats"] ?? {})["node-stats"] ?? {})).map(record);
  const count = (node: JsonRecord, name: string): number => Number(node[name] ?? 0);
  const errors = nodes.reduce((sum, node) => sum + count(node, "errors"), 0);
  if (errors === 0) return { text: "", isFailing: false };
  // A query gets no points. The task's error says that its database does not answer now.
  const isFailing = nodes.some(
    (node) =>
      count(node, "errors") > 0 &&
      count(node, "errors") >= count(node, "collected") &&
      count(node, "batches_queried") === 0,
  );
  const often = `${errors}${isFailing ? ", on every point" : ""}`;
  const worst = records(reasons, "nodes")
    .toSorted((a, b) => count(b, "errors") - count(a, "errors"))
    .at(0);
  const last =
    worst === undefined ? "" : `; last: ${text(worst, "node")}: ${text(worst, "message")}`;
  return { text: often + last, isFailing };
}
