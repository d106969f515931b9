/** Reports the rules whose results are ignored, because they have more alerts than their limit. */

import { type Level, WARNING } from "#alert/level.ts";
import type { ExceededLimit } from "#engine/status/rule-status.ts";
import { HOUR_MS } from "#lib/time-units.ts";
import type { HealthCheck } from "../health-check.ts";
import type { FoundIssue } from "../health-issue.ts";

/** The alert stands in for those that the limit suppresses, so it must not wait. */
export const exceededLimits: HealthCheck = {
  alerts: [
    {
      id: "task:ID:limit",
      fires:
        "A rule's result is ignored, because it has more alerts than the rule's `limit`. The health alert is critical if any of them is. Without `report-exceeded-limits`, the rule raises `task:ID` instead.",
      advice: "look at the rule's result, and raise its limit if so many alerts are expected",
    },
  ],
  sentWith: "always",
  delay: "none",
  redetectMs: () => HOUR_MS,
};

/** An issue stands in for the ignored alerts, so it has their level. */
export function exceededLimitIssues(limits: Iterable<ExceededLimit>): FoundIssue[] {
  return Array.from(limits, ({ level, node, reason, task }) => ({
    kind: "task",
    name: `${task}:limit`,
    level: Math.max(level, WARNING) as Level,
    message: `The task ${task} cannot raise or resolve alerts: ${reason}`,
    recovery: { by: "node", owner: task, part: node },
  }));
}
