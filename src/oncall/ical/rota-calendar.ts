/** Builds a rota's calendar of shifts and coverage gaps. */

import { WEEK_MS } from "#lib/time-units.ts";
import type { PersonDefinition } from "../person.ts";
import type { ScheduleRecords } from "../schedule.ts";
import { isLeftOut, shiftsBetween } from "../shifts.ts";
import type { Calendar, CalendarEvent } from "./calendar-text.ts";

/** The range of weeks that the calendar covers. */
const WEEKS_BEFORE = 4;
const WEEKS_AHEAD = 14;

export function rotaCalendar(
  records: ScheduleRecords,
  rota: string,
  people: readonly PersonDefinition[],
  nowMs: number,
): Calendar {
  const names = new Map(people.map(({ id, name }) => [id, name]));
  // Align the range to whole weeks, so that the first event's ID is stable for a week.
  const week = Math.floor(nowMs / WEEK_MS);
  const span = { from: (week - WEEKS_BEFORE) * WEEK_MS, until: (week + WEEKS_AHEAD) * WEEK_MS };
  const events: CalendarEvent[] = [];
  for (const shift of shiftsBetween(records, rota, span)) {
    const { from, until, who } = shift;
    if (who === undefined && isLeftOut(rota, shift)) continue;
    const title = `${rota}: ${who === undefined ? "nobody" : (names.get(who) ?? who)}`;
    const before = events.at(-1);
    if (before?.until === from && before.title === title) {
      events[events.length - 1] = { ...before, until };
    } else events.push({ id: `${rota}-${from}@kapacitor`, title, from, until });
  }
  return { name: `${rota}: on call`, at: nowMs, events };
}
