/** Time off, written as an inclusive date range such as `2027-04-02/2027-04-09`. */

import type { Person } from "#api/oncall.ts";
import { DAY_MS } from "#lib/time-units.ts";
import { fromWallTime } from "./zone.ts";

export interface Days {
  readonly first: string;
  readonly last: string;
}

export function daysOf(text: string): Days {
  const [first = "", last = first] = text.split("/");
  return { first, last };
}

export const daysText = ({ first, last }: Days): string =>
  last === "" || last === first ? first : `${first}/${last}`;

/** Whether the person's time off overlaps the interval. */
export function isAwayIn(
  { zone, away }: Pick<Person, "zone" | "away">,
  from: number,
  until: number,
): boolean {
  return away.map(daysOf).some(({ first, last }) => {
    const [begin, end] = [first, last].map((day) => Date.parse(`${day}T00:00:00Z`));
    if (begin === undefined || end === undefined) return false;
    return (
      fromWallTime(zone, begin) < Math.max(until, from + 1) &&
      fromWallTime(zone, end + DAY_MS) > from
    );
  });
}
