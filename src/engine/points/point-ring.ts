/**
 * A FIFO queue of points with access by index.
 *
 * It is a ring buffer that doubles when full. Dropped points are released immediately, so that they
 * can be garbage collected. The owner must limit its size.
 */

import type { Point } from "#model/point.ts";

const FIRST_CAPACITY = 8;

export class PointRing {
  #items: (Point | undefined)[] = [];
  #start = 0;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  push(point: Point): void {
    if (this.#size === this.#items.length) this.#grow();
    this.#items[(this.#start + this.#size) & (this.#items.length - 1)] = point;
    this.#size++;
  }

  /** Returns the point at `index`, where 0 is the oldest. The index must be less than `size`. */
  at(index: number): Point {
    return this.#items[(this.#start + index) & (this.#items.length - 1)] as Point;
  }

  dropFirst(): void {
    if (this.#size === 0) return;
    this.#items[this.#start] = undefined;
    this.#start = (this.#start + 1) & (this.#items.length - 1);
    this.#size--;
  }

  /** All points, oldest first. */
  all(): readonly Point[] {
    return Array.from({ length: this.#size }, (_, i) => this.at(i));
  }

  /**
   * Drops points from the front while they are before a time, or also at it if `orAt` is set.
   * Returns their number.
   */
  dropBefore(ms: number, ns: number, orAt: boolean): number {
    const before = this.#size;
    while (this.#size > 0) {
      const { timeMs, timeNs } = this.#items[this.#start] as Point;
      const keep = timeMs > ms || (timeMs === ms && (timeNs > ns || (timeNs === ns && !orAt)));
      if (keep) break;
      this.dropFirst();
    }
    return before - this.#size;
  }

  #grow(): void {
    const grown: (Point | undefined)[] = new Array(
      Math.max(FIRST_CAPACITY, this.#items.length * 2),
    );
    for (let i = 0; i < this.#size; i++) grown[i] = this.at(i);
    grown.fill(undefined, this.#size);
    this.#items = grown;
    this.#start = 0;
  }
}
