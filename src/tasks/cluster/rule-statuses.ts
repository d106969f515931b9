/** Collects the status of rules from the members that run them. */

import {
  type InputStatus,
  RULE_STATES,
  RuleStatus,
  type RuleStatuses,
  SERIES_STATES,
  type StatusQuery,
} from "#engine/status/rule-status.ts";
import { jsonReader, listOf } from "#lib/decoder.ts";
import type { TaskRunners } from "../ports.ts";
import type { StoredTask } from "../task-store.ts";

const readStatuses = jsonReader(listOf(RuleStatus));
/** A task that does not run is not evaluated to find its alert nodes, because it may be invalid. */
const ALERT_NODE = /\|\s*(?:alert|deadman)\s*\(/;

export interface RuleStatusDeps {
  readonly rules: Pick<RuleStatuses, "query">;
  readonly tasks: { get(id: string): StoredTask | undefined };
  readonly runners: Pick<TaskRunners, "askAll">;
  isDivided(task: string): boolean;
}

/** Members that do not respond, or run a release before 1.4.0, are left out. */
export async function ruleStatusEverywhere(
  query: StatusQuery,
  { rules, runners, tasks, isDivided }: RuleStatusDeps,
): Promise<readonly RuleStatus[]> {
  const texts = await runners.askAll({ what: "status", query });
  const all = [...rules.query(query), ...[...texts.values()].flatMap((t) => readStatuses(t) ?? [])];
  const byTask = Map.groupBy(all, ({ task }) => task);
  const running = [...byTask].map(([task, runs]) => {
    // Members evaluate the same series, unless the task's input is partitioned.
    const series = runs.reduce(isDivided(task) ? sum : (a, b) => (total(b) > total(a) ? b : a));
    const [input] = runs.flatMap((run) => run.input ?? []).sort(compareInputs);
    return input === undefined ? series : { ...series, input };
  });
  const others = (query.tasks ?? []).filter((id) => !byTask.has(id));
  return [...running, ...others.flatMap((id) => stoppedStatus(tasks.get(id)))];
}

function compareInputs(a: InputStatus, b: InputStatus): number {
  const rank = ({ state }: InputStatus): number =>
    state === undefined ? RULE_STATES.length : RULE_STATES.indexOf(state);
  return rank(a) - rank(b) || (b.lastMs ?? 0) - (a.lastMs ?? 0);
}

function stoppedStatus(task: StoredTask | undefined): readonly RuleStatus[] {
  if (task === undefined || !ALERT_NODE.test(task.script)) return [];
  const isDisabled = task.status === "disabled";
  if (!isDisabled && task.error === "") return [];
  const input: InputStatus = isDisabled
    ? { state: "disabled", reason: "" }
    : { state: "failing", reason: task.error };
  const counts = { ok: 0, pending: 0, firing: 0, "no-data": 0, failing: 0 };
  return [{ task: task.id, counts, examples: [], input }];
}

function total({ counts }: RuleStatus): number {
  return SERIES_STATES.reduce((all, state) => all + counts[state], 0);
}

function sum(a: RuleStatus, b: RuleStatus): RuleStatus {
  const counts = { ...a.counts };
  for (const state of SERIES_STATES) counts[state] += b.counts[state];
  const examples = [...a.examples, ...b.examples].sort(
    (x, y) => SERIES_STATES.indexOf(x.state) - SERIES_STATES.indexOf(y.state),
  );
  return { task: a.task, counts, examples };
}
