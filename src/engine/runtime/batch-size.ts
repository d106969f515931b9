/**
 * Chooses the size of a run: the points that are pushed into the tasks between two clock reads.
 *
 * Long runs use the CPU caches better, and short runs keep within the time slice. The cost of a
 * point is unpredictable, so it is estimated from the faster of the last two runs. The next run has
 * as many points as fit into `RUN_MS`, but at most twice as many as the previous run.
 */

import { RUN_MS, RUN_POINTS_MAX, RUN_POINTS_MIN } from "../limits.ts";

export class RunLength {
  #points = RUN_POINTS_MIN;
  /** The points that would have fit at the speed of the previous run. */
  #fitted = 0;

  /** Points of the next run, `RUN_POINTS_MIN` … `RUN_POINTS_MAX`. */
  get points(): number {
    return this.#points;
  }

  /** Records that a run of `points` points, at least 1, took `ms`. */
  took(points: number, ms: number): void {
    const fitting = Math.floor((RUN_MS * points) / ms);
    // One slow run, such as one that has raised many alerts, says little about the next.
    const expected = Math.max(fitting, this.#fitted, RUN_POINTS_MIN);
    this.#points = Math.min(expected, 2 * this.#points, RUN_POINTS_MAX);
    this.#fitted = fitting;
  }
}
