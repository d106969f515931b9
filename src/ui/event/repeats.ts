/** Collapses identical timeline entries, such as failed retries, into one entry with a count. */

import { clock, many } from "../components/format.ts";
import type { Line } from "./timeline.ts";

/** Each entry keeps the position of its first occurrence. */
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
