/**
 * Delivers timestamps to tag-indexed tasks whose windows close on a point of any series.
 *
 * Each such task reports its next deadline. It gets matching points one by one, because each can
 * change the deadline. It gets a non-matching point only when that point reaches the deadline. So
 * 1,000 windows add no cost per point until they are due.
 */

import { Heap } from "#lib/heap.ts";
import type { Point } from "#model/point.ts";
import type { ForkTarget } from "./fork.ts";

interface Due {
  readonly ms: number;
  readonly lane: TimedLane;
}

/** Tasks that get the same points. */
export interface TimedLane {
  readonly targets: Set<ForkTarget>;
  readonly isTimed: boolean;
  /** The lane's current deadline. Its other entries in the heap are stale. */
  due: Due | undefined;
  /** Number of the last point that it got. */
  given: number;
}

export class TimedLanes {
  readonly #heap = new Heap<Due>((a, b) => a.ms - b.ms);
  /** The earliest deadline of any lane, in ms. */
  next = Number.POSITIVE_INFINITY;

  /** Gives a point at once to the tasks of a lane. */
  give(lane: TimedLane, point: Point, number: number): void {
    lane.given = number;
    for (const target of lane.targets) target.push(point);
    this.plan(lane);
  }

  /** Pushes the point to all lanes whose deadline it has reached, unless they already got it. */
  pushToDue(point: Point, number: number): void {
    const reached: TimedLane[] = [];
    for (let due = this.#heap.first; due !== undefined; due = this.#heap.first) {
      if (due.ms > point.timeMs) break;
      this.#heap.take();
      if (due.lane.due === due) reached.push(due.lane);
    }
    for (const lane of reached) {
      lane.due = undefined;
      if (lane.given === number) this.plan(lane);
      else this.give(lane, point, number);
    }
    this.next = this.#heap.first?.ms ?? Number.POSITIVE_INFINITY;
  }

  /** Updates the lane's deadline. */
  plan(lane: TimedLane): void {
    let ms = Number.POSITIVE_INFINITY;
    for (const target of lane.targets) ms = Math.min(ms, target.nextTime?.() ?? ms);
    if (ms === lane.due?.ms) return;
    lane.due = ms === Number.POSITIVE_INFINITY ? undefined : { ms, lane };
    if (lane.due === undefined) return;
    this.#heap.add(lane.due);
    if (ms < this.next) this.next = ms;
  }
}
