/**
 * Decides how many points are pushed into the tasks together, between two clock reads.
 *
 * Long runs keep the processor's caches warm, short ones keep to the slice. The cost of a point is
 * not known beforehand (two tasks may cost more than a thousand), so the last run is the measure:
 * the next one has as many points as fit in `RUN_MS`. It may be much shorter than the last one, and
 * at most twice as long.
 */

import { RUN_MS, RUN_POINTS_MAX, RUN_POINTS_MIN } from "../limits.ts";

export class RunLength {
  #points = RUN_POINTS_MIN;

  /** Points of the next run, `RUN_POINTS_MIN` … `RUN_POINTS_MAX`. */
  get points(): number {
    return this.#points;
  }

  /** Records that a run of `points` points, at least 1, took `ms`. */
  took(points: number, ms: number): void {
    const fitting = Math.min(Math.floor((RUN_MS * points) / ms), 2 * this.#points, RUN_POINTS_MAX);
    this.#points = Math.max(RUN_POINTS_MIN, fitting);
  }
}
