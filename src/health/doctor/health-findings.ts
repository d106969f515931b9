/** A check-up names what the alerts of the topic `kapacitor` say, so that "nothing is wrong" is true. */

import { TROUBLE_TOPIC } from "#alert/topic-table.ts";
import type { OpenAlert } from "#tasks/orphans/open-alerts.ts";
import type { Problem } from "./report.ts";

/** By the kind of trouble. A check-up finds those of members, clocks and rotas by itself. */
const ADVICE: Readonly<Record<string, string>> = {
  handler: "correct its receiver or the section of its service; kapacitor service-tests tries them",
  task: "see its errors: kapacitor show, kapacitor watch",
  input: "look at the sender, and at the log",
  disk: "make room there: alerts and answers are not safe on a full disk",
  memory: "give it more memory, or set [task] groups-max",
};

export function troubleFindings(open: readonly OpenAlert[]): readonly Problem[] {
  return open.flatMap(({ topic, state: { tags, message } }) => {
    const advice = topic === TROUBLE_TOPIC ? ADVICE[tags?.["kind"] ?? ""] : undefined;
    if (advice === undefined) return [];
    return { from: "all", to: "all", check: "alerting", problem: message, advice };
  });
}
