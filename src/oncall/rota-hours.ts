/** `hours` of a rota: the times of a week at which its people are on call. */

import type { WeeklyHours } from "#lib/input/weekly-hours.ts";
import { DAY_MINUTES, localTime, momentOf, remainder, weekday } from "#lib/zones/wall-time.ts";
import type { TurnRule } from "./handoff-rule.ts";

/** Is a moment within the hours, and until when may that stay so? */
export function hoursAt(
  hours: WeeklyHours,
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
export function daysWithHours(hours: WeeklyHours, { minute }: TurnRule): readonly boolean[] {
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
