/** The `since` and `until` query parameters: an RFC 3339 time, or a duration before now. */

import { parseInfluxDuration } from "#lib/duration.ts";
import { parseTime, type Time } from "#lib/time.ts";
import { badRequest } from "../errors.ts";

export interface TimeRange {
  /** Inclusive, ms since 1970. */
  readonly sinceMs: number;
  /** Exclusive. */
  readonly untilMs: number;
}

/** Throws 400 for a value that is neither a time nor a duration. */
export function readTimeRange(
  { since, until }: { readonly since?: string; readonly until?: string },
  now: Time,
): TimeRange {
  return {
    sinceMs: timeParam(since, "since", now) ?? Number.NEGATIVE_INFINITY,
    untilMs: timeParam(until, "until", now) ?? Number.POSITIVE_INFINITY,
  };
}

/** Returns ms since 1970, or `undefined` if the parameter is missing. */
export function timeParam(text: string | undefined, name: string, now: Time): number | undefined {
  if (text === undefined || text === "") return undefined;
  const time = parseTime(text);
  if (time !== undefined) return time.ms;
  const ago = parseInfluxDuration(text);
  if (ago !== undefined) return now.ms - Number(ago) / 1e6;
  const shown = JSON.stringify(text);
  throw badRequest(
    `invalid ${name} parameter ${shown}: expected an RFC 3339 time or a duration such as 24h`,
  );
}
