/** `turn` of a rota: how long somebody has it, and when the next one takes over. */

import { WEEKDAYS } from "#lib/input/day-and-clock.ts";
import { quoteValue, textOf, ValidationError } from "#lib/input/validation.ts";
import { type LocalTime, localTime, momentOf, remainder, weekday } from "#lib/zones/wall-time.ts";

export interface TurnRule {
  /** 1, or weeks. */
  readonly days: number;
  /** 0 is Monday; of a turn of a day it says nothing. */
  readonly weekday: number;
  /** The minute of the day at which turns begin. */
  readonly minute: number;
}

/** A turn by the rule, on the clocks of a zone. */
export interface Slot {
  /** The day on which it begins, since 1970. */
  readonly day: number;
  readonly from: number;
  readonly until: number;
}

const WEEKS_MAX = 12;
const FORM =
  /^(?:(daily)|(weekly)|every (\d{1,2}) weeks)(?:,? (?:on )?([a-z]+))?(?:,? (?:at )?(\d\d?):(\d\d))?$/;
const RIGHT =
  'write turn: weekly, monday 09:00, or "daily 09:00", or "every 2 weeks, monday 09:00"';

export function readTurn(given: unknown): TurnRule {
  if (given == null) throw new ValidationError(`turn: is missing; ${RIGHT}`);
  const match = FORM.exec(textOf(given).trim().toLowerCase().replaceAll(/\s+/g, " "));
  if (match === null) throw new ValidationError(`turn: ${quoteValue(given)} is no turn; ${RIGHT}`);
  const [, daily, weekly, weeks, day, hour = "9", minute = "0"] = match;
  const length = daily === undefined ? (weekly === undefined ? Number(weeks) : 1) * 7 : 1;
  if (length < 1 || length > WEEKS_MAX * 7) {
    throw new ValidationError(
      `turn: ${quoteValue(given)} is not between 1 and ${WEEKS_MAX} weeks; ${RIGHT}`,
    );
  }
  if (daily !== undefined && day !== undefined) {
    throw new ValidationError(
      `turn: ${quoteValue(given)} names a day, and begins on each; ${RIGHT}`,
    );
  }
  const at = day === undefined ? 0 : readWeekday(day);
  if (at === undefined)
    throw new ValidationError(`turn: ${quoteValue(day)} is no day of a week; ${RIGHT}`);
  if (Number(hour) > 23 || Number(minute) > 59) {
    throw new ValidationError(`turn: ${hour}:${minute} is no time of a day; ${RIGHT}`);
  }
  return { days: length, weekday: at, minute: Number(hour) * 60 + Number(minute) };
}

/** `monday` or `mon` only: the text is stored as written, and earlier releases must read it. */
function readWeekday(text: string): number | undefined {
  const at = WEEKDAYS.findIndex((day) => day === text || day.slice(0, 3) === text);
  return at === -1 ? undefined : at;
}

export function isSameTurn(a: TurnRule, b: TurnRule): boolean {
  return a.days === b.days && a.weekday === b.weekday && a.minute === b.minute;
}

/** The turn that a moment lies in. `aligned`: a day on which one of them begins. */
export function slotAt(rule: TurnRule, zone: string, aligned: number, ms: number): Slot {
  const { day, minute }: LocalTime = localTime(zone, ms);
  const begun = minute < rule.minute ? day - 1 : day;
  const first = begun - remainder(begun - aligned, rule.days);
  // Where clocks change, the time of a day is not the order of moments.
  const near = [first - rule.days, first, first + rule.days];
  const begin = near.findLast((one) => momentOf(zone, one, rule.minute) <= ms) ?? first;
  return {
    day: begin,
    from: momentOf(zone, begin, rule.minute),
    until: momentOf(zone, begin + rule.days, rule.minute),
  };
}

/** The last day up to a moment on which a turn may begin. */
export function lastBegin(rule: TurnRule, zone: string, ms: number): number {
  if (rule.days === 1) return slotAt(rule, zone, 0, ms).day;
  const { day } = localTime(zone, ms);
  const monday = day - weekday(day);
  return slotAt({ ...rule, days: 7 }, zone, monday + rule.weekday, ms).day;
}
