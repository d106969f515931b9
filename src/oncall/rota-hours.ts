/** `hours` of a rota: the times of a week at which its people are on call. */

import { DAY_MINUTES, localTime, momentOf, remainder, weekday } from "#lib/zones/wall-time.ts";
import { readWeekday, type TurnRule } from "./handoff-rule.ts";
import { Refusal, shown } from "./validation.ts";

/** Each range begins on some days of a week; it may end on the next day. */
export type Hours = readonly HourRange[];

interface HourRange {
  /** For Monday to Sunday: does it begin on this day? */
  readonly days: readonly boolean[];
  /** Minutes of the day on which it begins. */
  readonly from: number;
  readonly until: number;
}

const RANGES_MAX = 20;
const RIGHT =
  'write hours: mon-fri 08:00-18:00, or several, as "mon-fri 08:00-18:00, sat 10:00-14:00"';
const FORM = /^(?:([a-z]+)(?: ?- ?([a-z]+))? )?(\d\d?):(\d\d) ?- ?(\d\d?):(\d\d)$/;

export function readHours(given: unknown): Hours {
  const parts = typeof given === "string" ? given.split(",") : [];
  if (parts.length === 0) throw new Refusal(`hours: ${shown(given)} is no text; ${RIGHT}`);
  if (parts.length > RANGES_MAX) {
    throw new Refusal(`hours: ${parts.length} ranges are too many; at most ${RANGES_MAX}`);
  }
  return parts.map(readRange);
}

function readRange(text: string): HourRange {
  const match = FORM.exec(text.trim().toLowerCase().replaceAll(/\s+/g, " "));
  if (match === null) throw new Refusal(`hours: ${shown(text.trim())} are no hours; ${RIGHT}`);
  const [, first = "monday", last = match[1] ?? "sunday", ...clock] = match;
  const [from = 0, fromMinute = 0, until = 0, untilMinute = 0] = clock.map(Number);
  const [begin, end] = [from * 60 + fromMinute, until * 60 + untilMinute];
  const isTime = fromMinute < 60 && untilMinute < 60 && begin < DAY_MINUTES && end <= DAY_MINUTES;
  if (!isTime) throw new Refusal(`hours: ${shown(text.trim())} are no times of a day; ${RIGHT}`);
  const [a, b] = [first, last].map(readWeekday);
  if (a === undefined || b === undefined) {
    const wrong = shown(a === undefined ? first : last);
    throw new Refusal(`hours: ${wrong} is no day of a week; ${RIGHT}`);
  }
  return {
    days: Array.from({ length: 7 }, (_, day) => remainder(day - a, 7) <= remainder(b - a, 7)),
    from: begin,
    until: end > begin ? end : end + DAY_MINUTES,
  };
}

/** Is a moment within the hours, and until when may that stay so? */
export function hoursAt(
  hours: Hours,
  zone: string,
  ms: number,
): { readonly isOpen: boolean; readonly until: number } {
  const { day: today } = localTime(zone, ms);
  let isOpen = false;
  let change = Number.POSITIVE_INFINITY;
  // A range of yesterday may go on; the next one begins within a week.
  for (let day = today - 1; day <= today + 8; day++) {
    if (day > today + 1 && change < Number.POSITIVE_INFINITY) break;
    for (const range of hours) {
      if (range.days[weekday(day)] !== true) continue;
      const from = momentOf(zone, day, range.from);
      const until = momentOf(zone, day, range.until);
      if (from <= ms && ms < until) isOpen = true;
      if (from > ms) change = Math.min(change, from);
      if (until > ms) change = Math.min(change, until);
    }
  }
  return { isOpen, until: change };
}

/** For turns of a day that begin on Monday to Sunday: are any hours in them? */
export function daysWithHours(hours: Hours, { minute }: TurnRule): readonly boolean[] {
  return Array.from({ length: 7 }, (_, day) =>
    hours.some(({ days, from, until }) =>
      [-1, 0, 1].some((off) => {
        const shift = off * DAY_MINUTES;
        const isIn = from + shift < minute + DAY_MINUTES && until + shift > minute;
        return isIn && days[remainder(day + off, 7)] === true;
      }),
    ),
  );
}
