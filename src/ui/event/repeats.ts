/** Collapses identical timeline entries, such as failed retries, into one entry with a count. */

import { formatTime, pluralize } from "../components/format.ts";
import type { TimelineEntry } from "./timeline.ts";

/** Each entry keeps the position of its first occurrence. */
export function withoutRepeats(lines: readonly TimelineEntry[]): readonly TimelineEntry[] {
  const alike = Map.groupBy(lines, ({ handler, what, more, icon }) =>
    JSON.stringify([handler, what, more, icon]),
  );
  return [...alike.values()].flatMap((all): readonly TimelineEntry[] => {
    const [first] = all;
    const last = all.at(-1);
    if (first === undefined || last === undefined || all.length === 1) return all;
    const times = `${pluralize(all.length, "time")}, last at ${formatTime(last.at, true)}.`;
    return [{ ...first, more: `${first.more} ${times}`.trim() }];
  });
}
