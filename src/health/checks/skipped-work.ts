/** Reports the tasks that skip evaluations because their scripts need too much work. */

import { WARNING } from "#alert/level.ts";
import type { HealthIssue } from "../health-issue.ts";

export function skippedWorkIssues(tasks: readonly string[]): HealthIssue[] {
  return tasks.map((task) => {
    const message = `The task ${task} skips evaluations, because its script needs too much work for one point or batch. Its alerts keep their levels`;
    return { kind: "task", name: `${task}:skipped`, level: WARNING, message };
  });
}
