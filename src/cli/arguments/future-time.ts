/** Moments to come, as people type them: `friday`, `18:00`, `friday 18:00`, `2027-04-02`, `4h` from now. */

import { parseInfluxDuration } from "#lib/duration.ts";
import { parseTime } from "#lib/time.ts";
import { UsageError } from "../command.ts";

const DAYS = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];

/** A time of a day, on the clocks of a zone. */
export interface Clock {
  readonly zone: string;
  /** `09:00`. */
  readonly time: string;
}

export interface Coming {
  /** The moment lies behind this one, ms. */
  readonly afterMs: number;
  /** The zone of times in the text, an IANA name. */
  readonly zone: string;
  /** The time that is meant when the text names a day alone. */
  readonly day: Clock;
}

/** RFC 3339 for the server. Throws `UsageError`. */
export function readComing(text: string, { afterMs, zone, day }: Coming): string {
  if (parseTime(text) !== undefined) return text;
  const length = parseInfluxDuration(text);
  if (length !== undefined) return new Date(afterMs + Number(length) / 1e6).toISOString();
  const words = text.trim().toLowerCase().split(/\s+/);
  const time = /^\d\d?:\d\d$/.test(words.at(-1) ?? "") ? words.pop()?.padStart(5, "0") : undefined;
  const [date, ...more] = words;
  const clock = time === undefined ? day : { zone, time };
  const ms = more.length > 0 ? undefined : find(date, clock, afterMs);
  if (ms !== undefined) return new Date(ms).toISOString();
  throw new UsageError(
    `not a time: ${text}; write friday, 18:00, "friday 18:00", "2027-04-02 18:00" or 2027-04-02T18:00:00Z`,
  );
}

function find(date: string | undefined, { zone, time }: Clock, afterMs: number) {
  try {
    const after = Temporal.Instant.fromEpochMilliseconds(afterMs).toZonedDateTimeISO(zone);
    const at = (day: Temporal.PlainDate): number =>
      day.toZonedDateTime({ timeZone: zone, plainTime: time }).epochMilliseconds;
    if (date !== undefined && /^\d/.test(date)) return at(Temporal.PlainDate.from(date));
    const weekday = DAYS.findIndex((name) => name === date || name.slice(0, 3) === date) + 1;
    if (date !== undefined && weekday === 0) return undefined;
    const days = Array.from({ length: 8 }, (_, i) => after.toPlainDate().add({ days: i }));
    const coming = days.filter((day) => date === undefined || day.dayOfWeek === weekday);
    return coming.map(at).find((ms) => ms > afterMs);
  } catch (error) {
    // A day or time that no calendar has.
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}
