/**
 * `ask-tasks`: members report which cluster tasks they run, and query each other about those tasks.
 *
 * The response to a report is the callee's own report, so one exchange updates both members. Task
 * state is sent as the JSON text that the API prints, which preserves 64-bit numbers.
 */

import { type MemberId, WireError } from "#cluster/ports.ts";
import {
  defineCall,
  wireCount,
  wireFlag,
  wireList,
  wireRecord,
  wireText,
} from "#cluster/rpc/define-call.ts";
import { readMember } from "#cluster/rpc/wire-member.ts";
import { CLUSTER_TASKS_MAX } from "../limits.ts";

/** Sanity limit, far above any real cluster size. */
const MEMBERS_MAX = 10_000;

/** A member's report of the cluster tasks that it runs. */
export interface TaskReport {
  /** Sequence number within one process, used to ignore outdated reports. */
  readonly number: number;
  /** IDs of the cluster tasks that the member runs. */
  readonly running: readonly string[];
  /** Cluster tasks that the member cannot run because it has a local task with the same ID. */
  readonly blocked: readonly string[];
  /** Members that the sender excludes from placement because they were recently down. */
  readonly out: readonly MemberId[];
  /** The member is about to be removed from the cluster. */
  readonly leaving: boolean;
}

export type TaskQuery =
  /** Asks whether the member has a local task with this ID. */
  | { readonly what: "own"; readonly task: string }
  /** Asks which alerts of a deleted task the member has resolved. Older releases reject this. */
  | { readonly what: "resolved"; readonly task: string }
  /** Asks for the state, statistics and graph of a running task. */
  | { readonly what: "show"; readonly task: string; readonly view: "attributes" | "labels" }
  /** Asks for the data of one of the task's httpOut endpoints. */
  | { readonly what: "endpoint"; readonly task: string; readonly endpoint: string }
  /**
   * Asks for the run state of the given tasks, or of all local tasks. Older releases reject this
   * request.
   */
  | { readonly what: "runs"; readonly tasks: readonly string[] };

export type TaskRequest = { readonly what: "report"; readonly report: TaskReport } | TaskQuery;

export type TaskResponse =
  | { readonly kind: "report"; readonly report: TaskReport }
  /** `text` is `undefined` if the member has no such task or endpoint. */
  | { readonly kind: "text"; readonly text: string | undefined };

export const askTasks = defineCall<TaskRequest, TaskResponse>({
  number: 16,
  name: "ask-tasks",
  parseRequest(input) {
    const { what, report, task, tasks, view, endpoint } = wireRecord(input, "question");
    switch (what) {
      case "report":
        return { what, report: readReport(report) };
      case "own":
      case "resolved":
        return { what, task: wireText(task, "task") };
      case "show":
        return { what, task: wireText(task, "task"), view: readView(view) };
      case "endpoint":
        return { what, task: wireText(task, "task"), endpoint: wireText(endpoint, "endpoint") };
      case "runs":
        return { what, tasks: readIds(tasks, "tasks") };
      default:
        throw new WireError(`question of unknown kind ${String(what).slice(0, 40)}`);
    }
  },
  parseAnswer(input) {
    const { report, text } = wireRecord(input, "answer");
    if (report !== undefined) return { kind: "report", report: readReport(report) };
    return { kind: "text", text: text === null ? undefined : wireText(text, "text") };
  },
});

export function encodeTaskResponse(response: TaskResponse): unknown {
  return response.kind === "report" ? { report: response.report } : { text: response.text ?? null };
}

function readReport(input: unknown): TaskReport {
  const { number, running, blocked, out, leaving } = wireRecord(input, "report");
  return {
    number: wireCount(number, "number"),
    running: readIds(running, "running"),
    blocked: readIds(blocked, "blocked"),
    out: wireList(out, "out", MEMBERS_MAX).map(readMember),
    leaving: wireFlag(leaving, "leaving"),
  };
}

function readIds(input: unknown, what: string): readonly string[] {
  return wireList(input, what, CLUSTER_TASKS_MAX).map((id) => wireText(id, what));
}

function readView(input: unknown): "attributes" | "labels" {
  if (input === "attributes" || input === "labels") return input;
  throw new WireError("a view of unknown kind");
}
