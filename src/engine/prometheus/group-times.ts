/** Decides at which time within its interval a rule group runs. */

import { MILLISECOND, SECOND } from "#lib/duration.ts";
import { hash52 } from "#lib/hash.ts";
import { type DurationNs, toFloat } from "#lib/int64.ts";
import type { ScheduleSpec } from "../batches/batch-schedule.ts";

/**
 * As in Prometheus, a hash of its names gives a group its time within the interval, so that the
 * queries of many groups do not wait for each other. All members compute the same time.
 */
export function groupShiftMs(names: readonly string[], every: DurationNs): number {
  const seconds = Math.max(1, Math.floor(toFloat(every) / SECOND));
  return 1000 * (hash52(JSON.stringify(names)) % seconds);
}

/** A tick comes `offset` after the time for which it evaluates the query. */
export function alignedAt(
  schedule: ScheduleSpec,
  at: DurationNs | undefined,
  offset: DurationNs,
): ScheduleSpec {
  if (at === undefined) return schedule;
  const everyMs = toFloat(schedule.every) / MILLISECOND;
  if (!schedule.align || everyMs <= 0) throw new Error("'alignAt' needs 'every' and 'align'");
  const shiftMs = Math.round((toFloat(at) + toFloat(offset)) / MILLISECOND) % everyMs;
  return { ...schedule, shiftMs: (shiftMs + everyMs) % everyMs };
}
