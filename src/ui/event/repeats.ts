/** A receiver that refuses is asked again and again: its same words are one line, with how often they came. */

import { clock, many } from "../components/format.ts";
import type { Line } from "./timeline.ts";

/** Lines in their order; each stands where it came first. */
export function withoutRepeats(lines: readonly Line[]): readonly Line[] {
  const alike = Map.groupBy(lines, ({ handler, what, more, sign }) =>
    JSON.stringify([handler, what, more, sign]),
  );
  return [...alike.values()].flatMap((all): readonly Line[] => {
    const [first] = all;
    const last = all.at(-1);
    if (first === undefined || last === undefined || all.length === 1) return all;
    const times = `${many(all.length, "time")}, last at ${clock(last.at, true)}.`;
    return [{ ...first, more: `${first.more} ${times}`.trim() }];
  });
}
