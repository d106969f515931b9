/** Formats pending escalations, and extends the timeline chart to include them. */

import type { Handler } from "#api/handlers.ts";
import type { PendingEscalation } from "#api/topics.ts";
import { formatDue } from "../acks/ack-format.ts";
import { durationMs, formatDuration } from "../components/format.ts";
import type { TimeRange } from "./timeline.ts";

export interface Step extends PendingEscalation {
  readonly when: string;
  /** Such as "then every 1 h until acknowledged." */
  readonly more: string;
}

export function formatEscalations(
  next: readonly PendingEscalation[],
  defined: readonly Handler[],
  now: number,
): readonly Step[] {
  return next.map((one) => {
    const repeat = defined.find(({ id }) => id === one.handler)?.repeat;
    const more =
      repeat === undefined
        ? ""
        : `then every ${formatDuration(durationMs(repeat))} until acknowledged.`;
    return { ...one, when: formatDue(one, now), more };
  });
}

/** The future takes up at most this fraction of the chart. Later escalations are only listed. */
const SHARE_MAX = 2 / 3;
/** For a new alert, the range is extended into the past by at most this much. */
const BEFORE_MAX_MS = 60 * 60_000;

/** Extends the chart's time range to include as many pending escalations as fit. */
export function extendRange(
  next: readonly PendingEscalation[],
  hours: TimeRange,
  now: number,
): TimeRange {
  const ahead = next.map(({ at }) => Date.parse(at) - now).filter((ms) => ms > 0);
  if (ahead.length === 0) return hours;
  const part = SHARE_MAX / (1 - SHARE_MAX);
  const first = Math.min(...ahead);
  const before = Math.max(now - hours.from, Math.min(BEFORE_MAX_MS, first / part));
  const shown = ahead.filter((ms) => ms <= before * part);
  if (shown.length === 0) return hours;
  return { from: now - before, to: now + Math.max(...shown) * 1.06 };
}
