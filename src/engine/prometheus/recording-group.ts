/** The recording rules of one group, as a `recordProm` node declares them, and what runs them. */

import type { DurationNs } from "#lib/int64.ts";
import type { NodeDefinition } from "#tick/environment.ts";
import { Calls, strings } from "../calls.ts";
import type { NamedText } from "./label-templates.ts";
import { type QuerySource, querySourceOf } from "./query-source.ts";
import type { Evaluation } from "./rule-report.ts";

export interface RecordingRule {
  /** The metric name of the result. */
  readonly name: string;
  readonly text: string;
  readonly labels: readonly NamedText[];
}

export interface RecordingGroup extends QuerySource {
  /** The name of the node. */
  readonly node: string;
  readonly group: string;
  readonly file: string;
  readonly every: DurationNs;
  readonly offset: DurationNs;
  /** The maximum number of series of each rule, or 0. */
  readonly limit: number;
  readonly rules: readonly RecordingRule[];
}

export interface RecordingTask {
  readonly id: string;
  readonly team?: string | undefined;
  setFailure(error: Error | undefined): void;
}

export interface RunningGroup {
  readonly counts: { samples_written: number; samples_dropped: number; ticks_skipped: number };
  /** Evaluates the group for a tick, if this member is the one that writes. */
  tick(ms: number): void;
  /** The last evaluation of each rule, on whichever member. Empty before the first. */
  evaluations(): readonly Evaluation[];
  close(): void;
}

export interface Recorder {
  open(group: RecordingGroup, task: RecordingTask): RunningGroup;
  /** True if the query reads a recorded metric whose series may be missing at that time. */
  mayLackSeries(query: string, ms: number): boolean;
}

/** Throws if a label comes before the first rule. */
export function recordingGroupOf({ name: node, calls: made }: NodeDefinition): RecordingGroup {
  const calls = new Calls(made);
  const rules: (RecordingRule & { labels: NamedText[] })[] = [];
  for (const call of made) {
    if (call.name !== "record" && call.name !== "label") continue;
    const [name = "", text = ""] = strings(call.args);
    const rule = rules.at(-1);
    if (call.name === "record") rules.push({ name, text, labels: [] });
    else if (rule === undefined) throw new Error("'label' must follow a 'record'");
    else rule.labels.push([name, text]);
  }
  const [group = "", file = ""] = calls.strings("group") ?? [];
  return {
    ...querySourceOf(calls),
    node,
    group,
    file,
    every: calls.duration("every") ?? 0,
    offset: calls.duration("offset") ?? 0,
    limit: calls.count("limit") ?? 0,
    rules,
  };
}

export function recordingGroupsOf(nodes: readonly NodeDefinition[]): readonly RecordingGroup[] {
  return nodes.filter(({ type }) => type.method === "recordProm").map(recordingGroupOf);
}

/** True if the script may have recording rules. It is not evaluated. */
export function hasRecordingRules({ script }: { readonly script: string }): boolean {
  return /\|\s*recordProm\b/.test(script);
}

/** The name under which a rule's evaluation is reported. See `rule-report.ts`. */
export const recordingRow = (node: string, index: number): string => `${node}#${index}`;

/** As in Prometheus 3, a name can be any text. Braces show that it was meant as the expression. */
export function metricNameError(name: string): string | undefined {
  return name === "" || /[{}]/.test(name)
    ? `${JSON.stringify(name)} is not a valid name for a recorded metric`
    : undefined;
}
