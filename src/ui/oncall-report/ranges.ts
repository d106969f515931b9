/** The time ranges of the on-call report. */

import type { Night } from "#api/oncall-report.ts";
import { DAY_MS } from "#lib/time-units.ts";
import { lastNight, type Span } from "../components/last-night.ts";

export const REPORT_RANGES = [
  ["night", "last night"],
  ["week", "week"],
  ["month", "month"],
  ["year", "year"],
] as const;
export type ReportRange = (typeof REPORT_RANGES)[number][0];

export const parseRange = (given: string | null): ReportRange =>
  REPORT_RANGES.find(([name]) => name === given)?.[0] ?? "night";

const DAYS = { week: 7, month: 30, year: 365 };

export function spanOf(past: ReportRange, night: Night, now: number): Span {
  if (past === "night") return lastNight(night, now);
  return { from: now - DAYS[past] * DAY_MS, until: now };
}
