/** Parses a rota's `turn` key, which sets the shift length and the handoff time. */

import { WEEKDAYS } from "#lib/input/day-and-clock.ts";
import { quoteValue, textOf, ValidationError } from "#lib/input/validation.ts";
import { type LocalTime, localTime, momentOf, remainder, weekday } from "#lib/zones/wall-time.ts";

export interface HandoffRule {
  /** The shift length: 1, or a multiple of 7. */
  readonly days: number;
  /** The handoff day, where 0 is Monday. Ignored for daily shifts. */
  readonly weekday: number;
  /** The handoff time, in minutes after midnight. */
  readonly minute: number;
}

/** One regular shift period in a time zone. */
export interface Slot {
  /** The start day, in days since 1970. */
  readonly day: number;
  readonly from: number;
  readonly until: number;
}

const WEEKS_MAX = 12;
const FORM =
  /^(?:(daily)|(weekly)|every (\d{1,2}) weeks)(?:,? (?:on )?([a-z]+))?(?:,? (?:at )?(\d\d?):(\d\d))?$/;
const HINT = 'write turn: weekly, monday 09:00, or "daily 09:00", or "every 2 weeks, monday 09:00"';

export function readHandoffRule(given: unknown): HandoffRule {
  if (given == null) throw new ValidationError(`turn: is missing; ${HINT}`);
  const match = FORM.exec(textOf(given).trim().toLowerCase().replaceAll(/\s+/g, " "));
  if (match === null)
    throw new ValidationError(`turn: ${quoteValue(given)} is not a valid shift schedule; ${HINT}`);
  const [, daily, weekly, weeks, day, hour = "9", minute = "0"] = match;
  const length = daily === undefined ? (weekly === undefined ? Number(weeks) : 1) * 7 : 1;
  if (length < 1 || length > WEEKS_MAX * 7) {
    throw new ValidationError(
      `turn: ${quoteValue(given)} is not between 1 and ${WEEKS_MAX} weeks; ${HINT}`,
    );
  }
  if (daily !== undefined && day !== undefined) {
    throw new ValidationError(
      `turn: ${quoteValue(given)} is daily, so it cannot name a weekday; ${HINT}`,
    );
  }
  const at = day === undefined ? 0 : readWeekday(day);
  if (at === undefined)
    throw new ValidationError(`turn: ${quoteValue(day)} is not a weekday; ${HINT}`);
  if (Number(hour) > 23 || Number(minute) > 59) {
    throw new ValidationError(`turn: ${hour}:${minute} is not a valid time of day; ${HINT}`);
  }
  return { days: length, weekday: at, minute: Number(hour) * 60 + Number(minute) };
}

/** `monday` or `mon` only: the text is stored as written, and earlier releases must read it. */
function readWeekday(text: string): number | undefined {
  const at = WEEKDAYS.findIndex((day) => day === text || day.slice(0, 3) === text);
  return at === -1 ? undefined : at;
}

export function isSameHandoffRule(a: HandoffRule, b: HandoffRule): boolean {
  return a.days === b.days && a.weekday === b.weekday && a.minute === b.minute;
}

/** Returns the shift period that contains `ms`. `aligned` is any day on which a shift starts. */
export function slotAt(rule: HandoffRule, zone: string, aligned: number, ms: number): Slot {
  const { day, minute }: LocalTime = localTime(zone, ms);
  const begun = minute < rule.minute ? day - 1 : day;
  const first = begun - remainder(begun - aligned, rule.days);
  // Check the neighbours too, because local time is not monotonic at a daylight saving time change.
  const near = [first - rule.days, first, first + rule.days];
  const begin = near.findLast((one) => momentOf(zone, one, rule.minute) <= ms) ?? first;
  return {
    day: begin,
    from: momentOf(zone, begin, rule.minute),
    until: momentOf(zone, begin + rule.days, rule.minute),
  };
}

/** Returns the latest possible handoff day at or before `ms`. */
export function lastHandoffDay(rule: HandoffRule, zone: string, ms: number): number {
  if (rule.days === 1) return slotAt(rule, zone, 0, ms).day;
  const { day } = localTime(zone, ms);
  const monday = day - weekday(day);
  return slotAt({ ...rule, days: 7 }, zone, monday + rule.weekday, ms).day;
}
