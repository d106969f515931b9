/**
 * The one rule that decides whether a point is old. `docs/contributing/late-data-details.md` says
 * what the nodes then do with it.
 */

import { CLOCK_TOLERANCE_MS, OLD_POINT_HOLD_MS } from "../limits.ts";

export type PointClass = "current" | "future" | "old" | "clock step";

export interface Mark {
  /** −∞ before the first point. */
  readonly newestMs: number;
  /** The time between two points. It stays 0 for a sender that reports at irregular times. */
  readonly intervalMs: number;
  /** When the first old point since the newest one arrived, in monotonic ms. */
  readonly oldSinceMs: number | undefined;
}

/** The server's clocks. They are not read for a point that closely follows its predecessor. */
export interface Now {
  readonly wallMs: number;
  readonly monoMs: number;
}

/** Classifies a point with the timestamp `ms`. `holdMs` replaces the usual wait for a clock step. */
export function classify(mark: Mark, ms: number, now: Now, holdMs?: number): PointClass {
  const stepMs = ms - mark.newestMs;
  if (stepMs >= 0 && stepMs <= CLOCK_TOLERANCE_MS) return "current";
  const presentEndMs = now.wallMs + CLOCK_TOLERANCE_MS;
  if (ms > presentEndMs) return "future";
  // A mark gets into the future by small steps, or when the server's own clock is set back.
  if (stepMs >= 0 || mark.newestMs > presentEndMs) return "current";
  const waitedMs = mark.oldSinceMs === undefined ? 0 : now.monoMs - mark.oldSinceMs;
  return waitedMs < (holdMs ?? holdMsOf(mark, ms)) ? "old" : "clock step";
}

/**
 * Returns how long a series must lack newer points before an old one counts. A point within the last
 * interval shows that the sender does not keep that interval.
 */
export function holdMsOf({ intervalMs, newestMs }: Mark, ms: number): number {
  return Math.max(OLD_POINT_HOLD_MS, newestMs - ms < intervalMs / 2 ? 0 : 2 * intervalMs);
}

/** Two steps are the same interval if they differ by less than this factor. */
const JITTER = 1.25;

export class SeriesMark implements Mark {
  newestMs = Number.NEGATIVE_INFINITY;
  intervalMs = 0;
  oldSinceMs: number | undefined = undefined;
  #stepMs = 0;

  /** Classifies the series' next point, and moves the mark. */
  record(ms: number, now: Now): PointClass {
    const kind = classify(this, ms, now);
    if (kind === "old") {
      this.oldSinceMs ??= now.monoMs;
      return kind;
    }
    this.oldSinceMs = undefined;
    const stepMs = ms - this.newestMs;
    if (kind === "future" || stepMs === 0) return kind;
    if (stepMs < JITTER * this.#stepMs && this.#stepMs < JITTER * stepMs) this.intervalMs = stepMs;
    this.#stepMs = stepMs;
    this.newestMs = ms;
    return kind;
  }
}
