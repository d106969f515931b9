/**
 * Reports that the state of idle groups was evicted under memory pressure, which can change
 * results.
 */

import { WARNING } from "#alert/level.ts";
import type { Evictions } from "#engine/groups/idle-groups.ts";
import type { HealthIssue } from "../health-issue.ts";

export function evictionIssues(
  evictions: Evictions | undefined,
  member: { readonly id: string; readonly name: string },
): readonly HealthIssue[] {
  if (evictions === undefined) return [];
  const message =
    `Memory is short on ${member.name}: the state of ${evictions.groups} idle groups was evicted, ` +
    `most recently in task ${evictions.task}. Add memory, or set [task] group-idle`;
  const name = `${member.name}:evictions`;
  return [{ kind: "memory", name, level: WARNING, member: member.id, message }];
}
