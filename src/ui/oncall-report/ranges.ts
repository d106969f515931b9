/** The time ranges of the on-call report. */

import { HOUR_MS } from "#lib/time-units.ts";

export const REPORT_RANGES = [
  ["night", "last night"],
  ["week", "week"],
  ["month", "month"],
] as const;
export type ReportRange = (typeof REPORT_RANGES)[number][0];

export interface Span {
  readonly from: number;
  readonly until: number;
}

export const parseRange = (given: string | null): ReportRange =>
  REPORT_RANGES.find(([name]) => name === given)?.[0] ?? "night";

/** Uses the browser's time zone. The end of "last night" can be in the future. */
export function spanOf(past: ReportRange, now: number): Span {
  if (past !== "night")
    return { from: now - (past === "week" ? 7 : 30) * 24 * HOUR_MS, until: now };
  const [evening, morning] = [new Date(now), new Date(now)];
  evening.setHours(-2, 0, 0, 0);
  morning.setHours(8, 0, 0, 0);
  return { from: evening.getTime(), until: morning.getTime() };
}
