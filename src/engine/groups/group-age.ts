/** How long a group has been idle, and its usual gap. Both are in sweeps, and survive edits and restarts. */

import type { Group } from "#model/group.ts";
import type { TaskTicks } from "./group-expiry.ts";

export type SavedAge = readonly [idle: number, gap: number];

/** Tracks the longest gap between two messages, with a slow decay. */
export function learnGap(group: Group): void {
  const { seen, known, gap } = group;
  if (seen === known) return;
  group.known = seen;
  if (known !== undefined) group.gap = Math.max(seen - known, gap - Math.ceil(gap / 32));
}

export function saveAge(group: Group, ticks: TaskTicks): SavedAge {
  learnGap(group);
  return [ticks.now - group.seen, group.gap];
}

/** A group that the running task has already aged keeps its own age. */
export function restoreAge(group: Group, [idle, gap]: SavedAge, ticks: TaskTicks): void {
  if (group.known !== undefined) return;
  group.seen = ticks.now - idle;
  group.known = group.seen;
  group.gap = gap;
}
