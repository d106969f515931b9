/** Converts between the rota form and a rota definition. */

import type { Rota } from "#api/oncall.ts";
import { WEEKDAYS } from "#lib/input/day-and-clock.ts";
import { formatMinute, readHandoffRule, type ShiftUnit } from "#oncall/handoff-rule.ts";
import type { Shift } from "../oncall/schedule.ts";
import { browserZone } from "../oncall/zone.ts";

export interface Draft {
  readonly id: string;
  readonly zone: string;
  readonly people: readonly string[];
  /** The shift length is `count` times `unit`. */
  readonly unit: ShiftUnit;
  readonly count: number;
  readonly weekday: number;
  readonly monthDay: number;
  /** The day on which the first person's shift begins, or an empty string. */
  readonly start: string;
  /** The handoff time, such as "09:00". */
  readonly time: string;
  /** The active hours. Empty for 24/7. */
  readonly hours: string;
  /** The off-hours rota, or an empty string. */
  readonly rest: string;
}

export const WORK_HOURS = "mon-fri 08:00-18:00";

export function draftOf(known: Rota | undefined): Draft {
  if (known === undefined) {
    const shifts = { unit: "weeks", count: 1, weekday: 0, monthDay: 1, time: "09:00" } as const;
    return { id: "", zone: browserZone(), people: [], ...shifts, start: "", hours: "", rest: "" };
  }
  const { id, zone, people, turn, start = "", hours = "", rest = "" } = known;
  const { count, day, minute, unit } = readHandoffRule(turn);
  const days = { weekday: unit === "weeks" ? day : 0, monthDay: unit === "months" ? day : 1 };
  return { id, zone, people, unit, count, ...days, time: formatMinute(minute), start, hours, rest };
}

const ONCE = { hours: "hourly", days: "daily", weeks: "weekly", months: "monthly" } as const;

export function formatHandoff({ count, monthDay, time, unit, weekday }: Draft): string {
  const length = count === 1 ? ONCE[unit] : `every ${count} ${unit}`;
  if (unit === "weeks") return `${length}, ${WEEKDAYS[weekday]} ${time}`;
  if (unit === "months") return `${length}, day ${monthDay} ${time}`;
  return count === 1 ? `${length} ${time}` : `${length}, ${time}`;
}

/**
 * Builds the definition to save. It keeps the channel of `known`, and the spelling of an unchanged
 * handoff rule.
 */
export function definitionOf(draft: Draft, known?: Rota): Rota {
  const { id, zone, people, start, hours, rest } = draft;
  const isUnchanged = known !== undefined && formatHandoff(draftOf(known)) === formatHandoff(draft);
  return {
    id,
    zone,
    people,
    turn: isUnchanged ? known.turn : formatHandoff(draft),
    ...(start === "" ? {} : { start }),
    ...(hours === "" ? {} : { hours }),
    ...(hours === "" || rest === "" ? {} : { rest }),
    ...(known?.announce === undefined ? {} : { announce: known.announce }),
  };
}

/** Compares two schedules from now on. Returns when they first differ, and who is affected. */
export function differenceOf(
  before: readonly Shift[],
  after: readonly Shift[],
  now: number,
): { readonly from: number; readonly who: readonly string[] } | undefined {
  const at = (turns: readonly Shift[], ms: number): string =>
    turns.find(({ from, until }) => from <= ms && until > ms)?.who ?? "";
  const moments = [now, ...[...before, ...after].map(({ from }) => from)]
    .filter((ms) => ms >= now)
    .toSorted((a, b) => a - b);
  const others = moments.filter((ms) => at(before, ms) !== at(after, ms));
  const [from] = others;
  if (from === undefined) return undefined;
  const who = others.flatMap((ms) => [at(before, ms), at(after, ms)]).filter((one) => one !== "");
  return { from, who: [...new Set(who)] };
}
