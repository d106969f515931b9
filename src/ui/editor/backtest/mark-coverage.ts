/** Moments that people marked in the history, and whether a rule would have sent notifications about them. */

import { get } from "../../api/api.ts";
import type { Outcome } from "./count.ts";

export interface Mark {
  readonly id: string;
  readonly at: number;
  readonly text: string;
}

interface ListedMark {
  readonly id: string;
  readonly time: string;
  readonly text: string;
}

export async function marksBetween(start: string, stop: string): Promise<readonly Mark[]> {
  const range = `since=${encodeURIComponent(start)}&until=${encodeURIComponent(stop)}`;
  const { marks } = await get<{ readonly marks: readonly ListedMark[] }>(`/alerts/marks?${range}`);
  return marks.map(({ id, time, text }) => ({ id, text, at: Date.parse(time) }));
}

/** A notification later than this is no news: people know it from others. */
const LATE_MS = 30 * 60_000;
/** Marks are set by hand, when trouble is noticed: what came so long before may have been its beginning. */
const EARLY_MS = 15 * 60_000;

/** The time from a marked moment to the rule's notification, ms; negative when that came first, undefined when there was none. */
export function toldAfter({ at }: Mark, { pages, spans }: Outcome): number | undefined {
  const near = pages
    .map((page) => page.at - at)
    .filter((ms) => ms >= -EARLY_MS && ms <= LATE_MS)
    .sort((a, b) => a - b);
  const during = spans
    .filter(({ from, to }) => from <= at && to >= at)
    .map(({ from }) => from - at);
  return near[0] ?? during.sort((a, b) => b - a)[0];
}
