/** The time ranges of the on-call report. */

import { HOUR_MS } from "#lib/time-units.ts";

export const PASTS = [
  ["night", "last night"],
  ["week", "week"],
  ["month", "month"],
] as const;
export type Past = (typeof PASTS)[number][0];

export interface Span {
  readonly from: number;
  readonly until: number;
}

export const pastOf = (given: string | null): Past =>
  PASTS.find(([name]) => name === given)?.[0] ?? "night";

/** Uses the browser's time zone. The end of "last night" can be in the future. */
export function spanOf(past: Past, now: number): Span {
  if (past !== "night")
    return { from: now - (past === "week" ? 7 : 30) * 24 * HOUR_MS, until: now };
  const [evening, morning] = [new Date(now), new Date(now)];
  evening.setHours(-2, 0, 0, 0);
  morning.setHours(8, 0, 0, 0);
  return { from: evening.getTime(), until: morning.getTime() };
}
