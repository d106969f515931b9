/**
 * Adds the firing health alerts of the topic `kapacitor` to the doctor's findings, so that a clean
 * report can be trusted.
 */

import { isDailySummary } from "#alert/health-alerts.ts";
import { INFO } from "#alert/level.ts";
import { isListedOnly } from "#alert/listed-only.ts";
import { HEALTH_TOPIC } from "#alert/topic-table.ts";
import type { OpenAlert } from "#orphans/open-alerts.ts";
import { issueKindOf } from "../health-issue.ts";
import type { Problem } from "./report.ts";

/** The doctor examines these kinds itself, in more detail. */
const EXAMINED: ReadonlySet<string> = new Set(["member", "clock", "rota", "person"]);
/** This alert is about the clock of a sender, and the doctor examines only those of members. */
const FUTURE_POINTS = "clock:future-points";

/** Advice by issue kind. */
const HINT: Readonly<Record<string, string>> = {
  handler: "fix its receiver or its service's configuration; test it with kapacitor service-tests",
  task: "see its errors: kapacitor show, kapacitor watch",
  input: "check the sender and the log",
  file: "check the load directory with kapacitor vet, correct the file, and send SIGHUP",
  disk: "free up disk space: alerts and acknowledgements cannot be stored on a full disk",
  overload: "give it more CPU, or simplify the rules that it names; see kapacitor help performance",
  memory: "give it more memory, or set [task] groups-max",
};

/** Alerts that are only listed, and the summary of what is usually deliberate, must not fail a report. */
export function healthFindings(open: readonly OpenAlert[]): {
  readonly problems: readonly Problem[];
  readonly notes: readonly Problem[];
} {
  const isNote = ({ state, topic }: OpenAlert): boolean =>
    isListedOnly(state.tags) || isDailySummary(topic, state.id);
  return {
    problems: findingsOf(open.filter((one) => one.state.level !== INFO && !isNote(one))),
    notes: findingsOf(open.filter(isNote)),
  };
}

function findingsOf(open: readonly OpenAlert[]): readonly Problem[] {
  return open.flatMap(({ topic, state }) => {
    const kind = topic === HEALTH_TOPIC ? issueKindOf(state) : undefined;
    if (kind === undefined || (EXAMINED.has(kind) && state.id !== FUTURE_POINTS)) return [];
    const advice = HINT[kind] ?? "see the log, and kapacitor help self-monitoring";
    return { from: "all", to: "all", check: "alerting", problem: state.message, advice };
  });
}
