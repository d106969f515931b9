/** Moments as people type them: `14:18` is the last time the clock showed that, `15m` so long ago. */

import { parseInfluxDuration } from "#lib/duration.ts";
import { parseTime } from "#lib/time.ts";
import { UsageError } from "../command.ts";
import type { CliEnvironment } from "../environment.ts";

const DAY_MS = 24 * 60 * 60 * 1000;

/** RFC 3339 for the server. Throws `UsageError`. */
export function readMoment(
  text: string,
  { nowMs, timeZone }: Pick<CliEnvironment, "nowMs" | "timeZone">,
): string {
  if (parseTime(text) !== undefined) return text;
  const ago = parseInfluxDuration(text);
  if (ago !== undefined) return new Date(nowMs() - Number(ago) / 1e6).toISOString();
  const match = /^(?:(\d{4}-\d\d-\d\d)[ T])?(\d\d?:\d\d(?::\d\d)?)$/.exec(text);
  const [, day, clock = ""] = match ?? [];
  const now = nowMs();
  const today = new Date(now + offsetMs(now, timeZone)).toISOString().slice(0, 10);
  const ms = match === null ? Number.NaN : atClock(day ?? today, clock, timeZone);
  if (Number.isNaN(ms)) {
    throw new UsageError(
      `not a time: ${text}; write 14:18, "2026-11-22 14:18", 2026-11-22T14:18:00Z or 15m for so long ago`,
    );
  }
  // A time without a day is the last one that has passed: at 0:10, 23:50 is that of yesterday.
  return new Date(day === undefined && ms > now ? ms - DAY_MS : ms).toISOString();
}

/** ms since 1970 when clocks in the zone show this; NaN when none ever does. */
function atClock(day: string, clock: string, timeZone: string | undefined): number {
  const wall = Date.parse(`${day}T${clock.padStart(clock.length < 6 ? 5 : 8, "0")}Z`);
  if (Number.isNaN(wall)) return wall;
  const near = wall - offsetMs(wall, timeZone);
  return wall - offsetMs(near, timeZone);
}

/** The offset of the zone from UTC at an instant, ms; positive where it is ahead. */
function offsetMs(ms: number, timeZone: string | undefined): number {
  const format = new Intl.DateTimeFormat("en-GB", {
    ...(timeZone === undefined ? {} : { timeZone }),
    year: "numeric",
    month: "numeric",
    day: "numeric",
    hour: "numeric",
    minute: "numeric",
    second: "numeric",
    hourCycle: "h23",
  });
  const parts = new Map(format.formatToParts(ms).map(({ type, value }) => [type, Number(value)]));
  const part = (name: Intl.DateTimeFormatPartTypes): number => parts.get(name) ?? 0;
  const [year, month, day] = [part("year"), part("month") - 1, part("day")];
  const wall = Date.UTC(year, month, day, part("hour"), part("minute"), part("second"));
  return wall - Math.floor(ms / 1000) * 1000;
}
