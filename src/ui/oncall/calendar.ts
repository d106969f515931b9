/** The weeks that are shown, and where in them something lies. */

import { DAY_MS } from "#lib/time-units.ts";
import { utcOffsetMs } from "#lib/zones/utc-offset.ts";
import type { Rota, Turn } from "./answers.ts";
import { momentOf, wallAt, weekday } from "./zone.ts";

export const WEEKS = 4;

export interface Calendar {
  readonly zone: string;
  readonly now: number;
  /** The begin of each day, and the end of the last one. */
  readonly days: readonly number[];
}

/** From Monday of this week on. */
export function calendarOf(zone: string, now: number): Calendar {
  const today = Math.floor(wallAt(zone, now) / DAY_MS);
  const monday = today - weekday(today * DAY_MS);
  const days = Array.from({ length: WEEKS * 7 + 1 }, (_, i) =>
    momentOf(zone, (monday + i) * DAY_MS),
  );
  return { zone, now, days };
}

export const beginOf = ({ days }: Calendar): number => days[0] ?? 0;
export const endOf = ({ days }: Calendar): number => days.at(-1) ?? 0;

/** Days since the first one; a day of 23 hours is as wide as the others. */
export function placeIn({ days }: Calendar, at: number): number {
  const next = days.findIndex((day) => day > at);
  if (next === 0) return 0;
  if (next === -1) return days.length - 1;
  const [from = 0, until = 0] = [days[next - 1], days[next]];
  return next - 1 + (at - from) / (until - from);
}

/** Days on which clocks change: by how many hours. */
export function clockChanges({ zone, days }: Calendar): ReadonlyMap<number, number> {
  const found = days.slice(0, -1).flatMap((day, i) => {
    const hours = (utcOffsetMs(zone, days[i + 1] ?? day) - utcOffsetMs(zone, day)) / 3_600_000;
    return hours === 0 ? [] : [[i, hours] as const];
  });
  return new Map(found);
}

/** Turns in a line of the drawing. Turns of one person day after day are one bar. */
export interface Bar extends Turn {
  /** The word that distinguishes it from the other line: "08–18", "nights". */
  readonly word: string;
}

/** Nights between days of work do not divide a bar; a weekend does. */
const APART_MS = DAY_MS;

/** Hours that a rota does not have are nobody's on purpose; so are those before it was made. */
export function isLeftOut(id: string, { who, rota, instead }: Turn): boolean {
  return who === "" && rota === id && instead === "";
}

/** A line for the hours of a rota, and one for each rota that has its other hours. */
export function lanesOf({
  id,
  hours,
  turns,
}: Pick<Rota, "id" | "hours" | "turns">): readonly (readonly Bar[])[] {
  const shown = turns.filter((turn) => !isLeftOut(id, turn));
  const known = Map.groupBy(shown, ({ rota }) => rota);
  const own = known.get(id) ?? [];
  known.delete(id);
  const others = [...known].map(([rota, all]) => joined(all, rota));
  if (own.length === 0) return others;
  return [joined(own, hours === undefined ? "" : hoursWord(hours)), ...others];
}

function joined(turns: readonly Turn[], word: string): readonly Bar[] {
  const bars: Bar[] = [];
  for (const turn of turns) {
    const last = bars.at(-1);
    const goesOn =
      last !== undefined &&
      turn.from - last.until < APART_MS &&
      last.who === turn.who &&
      last.instead === turn.instead &&
      last.swap === turn.swap;
    if (goesOn) bars[bars.length - 1] = { ...last, until: turn.until };
    else bars.push({ ...turn, word });
  }
  return bars;
}

/** "08–18" where all days have the same full hours. */
function hoursWord(hours: string): string {
  const [, from, until] = /^[^,]*\b(\d\d?):00 ?- ?(\d\d?):00$/.exec(hours) ?? [];
  return from === undefined ? "active hours" : `${from}–${until}`;
}
