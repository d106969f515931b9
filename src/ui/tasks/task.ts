/** The UI's model of a task, with its status and counters. */

import type { StatusIconName } from "../components/level-icon.tsx";
import type { ClusterSummary } from "./runs.ts";

export type NodeStats = Readonly<Record<string, number>>;

export interface Task {
  readonly id: string;
  readonly type: string;
  readonly status: "enabled" | "disabled";
  readonly executing: boolean;
  readonly error: string;
  readonly dbrps: readonly { readonly db: string; readonly rp: string }[] | null;
  readonly "template-id"?: string;
  readonly stats: {
    readonly "node-stats"?: Readonly<Record<string, NodeStats>>;
    readonly "task-stats"?: Readonly<Record<string, number>>;
  } | null;
  readonly members?: readonly { readonly id: string; readonly "api-address": string }[];
}

export const TASK_FIELDS = [
  "id",
  "type",
  "status",
  "executing",
  "error",
  "dbrps",
  "template-id",
  "stats",
] as const satisfies readonly (keyof Task)[];

/** The query string suffix that requests `TASK_FIELDS`. */
export const TASK_QUERY = TASK_FIELDS.map((field) => `&fields=${field}`).join("");

export interface TaskCounts {
  readonly tasks: number;
  readonly enabled: number;
  /** The number of enabled tasks that have an error. */
  readonly failed: number;
}

export interface State {
  readonly icon: StatusIconName;
  readonly word: string;
}

const NOT_RUNNING = "not running";

export function stateOf({ status, executing, error }: Task): State {
  if (error !== "") return { icon: "refused", word: "failed" };
  if (status === "disabled") return { icon: "held", word: "disabled" };
  return executing ? { icon: "told", word: "running" } : { icon: "refused", word: NOT_RUNNING };
}

/** Returns the status across the cluster. A task can run on one member and fail on another. */
export function clusterStateOf(
  task: Task,
  { on, failed, isKnown, points, unresponsive: silent }: ClusterSummary,
): State {
  const state = stateOf({ ...task, executing: task.executing || on.length > 0 });
  if (state.word === NOT_RUNNING && !isKnown) return { icon: "waiting", word: "loading" };
  // A task without input would otherwise look healthy.
  const isEmpty = on.length > 0 && points === 0 && silent.length === 0;
  if (state.icon === "told" && failed.length === 0 && isEmpty)
    return { icon: "waiting", word: "no data yet" };
  if (state.icon !== "told" || failed.length === 0) return state;
  return { icon: "refused", word: `failing on ${failed.length}` };
}

export interface Counts {
  /** The number of points and batches received. */
  readonly collected: number;
  readonly alerts: number;
  /** The number of points that a node failed to process. */
  readonly errors: number;
}

export function countsOf({ stats }: Task): Counts {
  const nodes = Object.entries(stats?.["node-stats"] ?? {});
  const sum = (key: string): number => nodes.reduce((all, [, node]) => all + (node[key] ?? 0), 0);
  // In a batch task, each query node is a source.
  const sources = nodes.filter(([name]) => /^(stream|batch|query)\d+$/.test(name));
  const collected = sources.map(([, node]) =>
    Math.max(node["collected"] ?? 0, node["emitted"] ?? 0),
  );
  return {
    collected: Math.max(0, ...collected),
    alerts: sum("alerts_triggered"),
    errors: sum("errors"),
  };
}
