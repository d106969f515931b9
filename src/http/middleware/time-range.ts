/** The `since` and `until` query parameters: an RFC 3339 time, or a duration before now. */

import { parseInfluxDuration } from "#lib/duration.ts";
import { parseTime, type Time } from "#lib/time.ts";
import { badRequest } from "../errors.ts";

export const RANGE_QUERY = {
  since:
    "Start of the time range: RFC 3339, or a duration before now such as 24h. Default: unbounded.",
  until: "End of the time range (exclusive), in the same format. Default: unbounded.",
} as const;

export interface TimeRange {
  /** Inclusive, ms since 1970. */
  readonly sinceMs: number;
  /** Exclusive. */
  readonly untilMs: number;
}

/** Throws 400 for a value that is neither a time nor a duration. */
export function readTimeRange(query: URLSearchParams, now: Time): TimeRange {
  return {
    sinceMs: timeParam(query, "since", now) ?? Number.NEGATIVE_INFINITY,
    untilMs: timeParam(query, "until", now) ?? Number.POSITIVE_INFINITY,
  };
}

/** Returns ms since 1970, or `undefined` if the parameter is missing. */
export function timeParam(query: URLSearchParams, name: string, now: Time): number | undefined {
  const text = query.get(name) ?? "";
  if (text === "") return undefined;
  const time = parseTime(text);
  if (time !== undefined) return time.ms;
  const ago = parseInfluxDuration(text);
  if (ago !== undefined) return now.ms - Number(ago) / 1e6;
  const shown = JSON.stringify(text);
  throw badRequest(
    `invalid ${name} parameter ${shown}: expected an RFC 3339 time or a duration such as 24h`,
  );
}
