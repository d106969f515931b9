/**
 * For how long a level would have to last before anybody is notified, so that short alerts wake
 * nobody.
 *
 * Delays can be derived from the durations of past alerts. Thresholds need a backtest instead,
 * because the history stores only the first value of each alert.
 */

import { MINUTE_MS } from "#lib/time-units.ts";
import type { Wake } from "./interruptions.ts";

export interface Patience {
  readonly minutes: number;
  /** So many alerts would have notified all the same. */
  readonly leaves: number;
}

const OFFERS = [1, 2, 5, 10, 15, 30];

/** The share of alerts that a minute of waiting must spare at least: it is also lost where the alert is real. */
const PER_MINUTE = 1 / 60;

/** Fewer say nothing of a rule. */
const WAKES_MIN = 2;

/** `waitedMs`: for so long the rule waits already. `undefined`: waiting would not help. */
export function patienceFor(
  wakes: readonly Pick<Wake, "beganMs" | "overMs">[],
  waitedMs = 0,
): Patience | undefined {
  if (wakes.length < WAKES_MIN) return undefined;
  const lengths = wakes.map(({ beganMs, overMs = Number.POSITIVE_INFINITY }) => overMs - beganMs);
  let best: Patience | undefined;
  let most = 0;
  for (const minutes of OFFERS) {
    const moreMs = minutes * MINUTE_MS - waitedMs;
    if (moreMs <= 0) continue;
    const leaves = lengths.filter((ms) => ms >= moreMs).length;
    const spares = 1 - leaves / wakes.length;
    const worth = spares - minutes * PER_MINUTE;
    if (spares < 0.5 || worth <= most) continue;
    best = { minutes, leaves };
    most = worth;
  }
  return best;
}
