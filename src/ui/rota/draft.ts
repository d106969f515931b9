/** Converts between the rota form and a rota definition. */

import type { Rota } from "#api/oncall.ts";
import { WEEKDAYS } from "#lib/input/day-and-clock.ts";
import { readHandoffRule } from "#oncall/handoff-rule.ts";
import type { Shift } from "../oncall/schedule.ts";
import { browserZone } from "../oncall/zone.ts";

export interface Draft {
  readonly id: string;
  readonly zone: string;
  readonly people: readonly string[];
  /** The shift length in weeks, or 0 for daily shifts. */
  readonly weeks: number;
  readonly weekday: number;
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
    const usual = { weeks: 1, weekday: 0, time: "09:00", hours: "", rest: "" };
    return { id: "", zone: browserZone(), people: [], ...usual };
  }
  const { id, zone, people, turn, hours = "", rest = "" } = known;
  const { days, weekday, minute } = readHandoffRule(turn);
  const time = [Math.floor(minute / 60), minute % 60]
    .map((part) => String(part).padStart(2, "0"))
    .join(":");
  return { id, zone, people, weeks: days === 1 ? 0 : days / 7, weekday, time, hours, rest };
}

export function formatHandoff({ weeks, weekday, time }: Draft): string {
  if (weeks === 0) return `daily ${time}`;
  const length = weeks === 1 ? "weekly" : `every ${weeks} weeks`;
  return `${length}, ${WEEKDAYS[weekday]} ${time}`;
}

/** Builds the definition to save. An unchanged handoff rule keeps its spelling from `known`. */
export function definitionOf(draft: Draft, known?: Rota): Rota {
  const { id, zone, people, hours, rest } = draft;
  const isUnchanged = known !== undefined && formatHandoff(draftOf(known)) === formatHandoff(draft);
  return {
    id,
    zone,
    people,
    turn: isUnchanged ? known.turn : formatHandoff(draft),
    ...(hours === "" ? {} : { hours }),
    ...(hours === "" || rest === "" ? {} : { rest }),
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
