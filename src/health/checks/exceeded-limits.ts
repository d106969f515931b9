/** Reports the rules whose results are ignored, because they have more alerts than their limit. */

import { type Level, WARNING } from "#alert/level.ts";
import type { ExceededLimit } from "#engine/status/rule-status.ts";
import type { FoundIssue } from "../health-issue.ts";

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
