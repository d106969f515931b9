/**
 * Tasks found by tags that wait for time, too: a window behind the condition goes out when a point of any series reaches
 * its end.
 *
 * Such a task says from which time on it cares. It gets its own points one by one, since each may change that, and of all
 * others those that come when it is due: these fail its condition and bring the time. So a thousand windows cost a point
 * nothing until their time has come.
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
  /** Earlier ones in the heap are out of date. */
  due: Due | undefined;
  /** Number of the last point that it got. */
  given: number;
}

export class TimedLanes {
  readonly #heap = new Heap<Due>((a, b) => a.ms - b.ms);
  /** Points before this time matter only to those that have their tags, ms. */
  next = Number.POSITIVE_INFINITY;

  /** Gives a point at once to the tasks of a lane. */
  give(lane: TimedLane, point: Point, number: number): void {
    lane.given = number;
    for (const target of lane.targets) target.push(point);
    this.plan(lane);
  }

  /** Gives a point to all for whom its time has come and who have not got it. */
  tell(point: Point, number: number): void {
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

  /** Finds out when a lane cares next. */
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
