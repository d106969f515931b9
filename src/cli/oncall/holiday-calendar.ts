/** Reads the all-day events of an iCalendar file as holidays. */

import ICAL from "ical.js";
import { errorMessage } from "#lib/errors.ts";
import { DAY_MS } from "#lib/time-units.ts";

const AHEAD_MS = 731 * DAY_MS;
/** Bounds the work for a rule that repeats far more often than a holiday does. */
const OCCURRENCES_MAX = 5_000;

const dateOf = (ms: number): string => new Date(ms).toISOString().slice(0, 10);

/** Returns the names of the holidays of the next two years, by date or inclusive range, in order. */
export function readHolidays(
  text: string,
  file: string,
  nowMs: number,
): ReadonlyMap<string, string> {
  try {
    if (!/^\s*BEGIN:VCALENDAR/i.test(text))
      throw new Error("it does not begin with BEGIN:VCALENDAR");
    if (!/END:VCALENDAR\s*$/i.test(text)) throw new Error("it does not end with END:VCALENDAR");
    // Many generators leave out the type of a date, which the library requires.
    const typed = text.trim().replace(/^(DTSTART|DTEND|EXDATE)(?=:\d{8}\r?$)/gm, "$1;VALUE=DATE");
    const all = ICAL.Component.fromString(typed).getAllSubcomponents("vevent");
    const isException = (one: ICAL.Component): boolean => one.hasProperty("recurrence-id");
    const uidOf = (one: ICAL.Component): unknown => one.getFirstPropertyValue("uid");
    const exceptions = Map.groupBy(all.filter(isException), uidOf);
    const found = all
      .filter((one) => !isException(one))
      .map((one) => new ICAL.Event(one, { exceptions: exceptions.get(uidOf(one)) ?? [] }))
      // West of UTC, it can still be yesterday.
      .flatMap((event) => [
        ...occurrences(event, dateOf(nowMs - DAY_MS / 2), dateOf(nowMs + AHEAD_MS)),
      ]);
    return new Map(found.sort(([a], [b]) => a.localeCompare(b)));
  } catch (error) {
    throw new Error(`${file} is not a valid iCalendar file: ${errorMessage(error)}`);
  }
}

function* occurrences(
  event: ICAL.Event,
  from: string,
  until: string,
): Generator<[days: string, name: string]> {
  if (!event.startDate?.isDate) return;
  const starts = event.iterator();
  for (
    let i = 0, start = starts.next();
    start && start.toString() <= until;
    start = starts.next()
  ) {
    if (++i > OCCURRENCES_MAX) throw new Error(`${event.summary} repeats too often`);
    const { endDate, item, startDate } = event.getOccurrenceDetails(start);
    // Google's calendars also list working days such as Valentine's Day.
    const isWorkday =
      item.component.getFirstPropertyValue("status") === "CANCELLED" ||
      /^Observance\b/.test(item.description ?? "");
    const first = startDate.toString().slice(0, 10);
    const last = dateOf(
      Math.max(Date.parse(first), Date.parse(endDate.toString().slice(0, 10)) - DAY_MS),
    );
    if (!isWorkday && last >= from)
      yield [first === last ? first : `${first}/${last}`, item.summary ?? ""];
  }
}
