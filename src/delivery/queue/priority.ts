/**
 * Orders the notifications for a receiver: most severe first, and then by arrival.
 *
 * A fixed share of requests goes to the oldest notification, so that a stream of critical alerts
 * cannot starve recoveries.
 */

import type { Level } from "#alert/level.ts";
import { TURNS_OLDEST } from "#alert/limits.ts";

/** The next notification of one alert at one handler. */
export interface QueueEntry {
  readonly level: Level;
  /** The arrival sequence number, assigned by `enter`. */
  readonly number: number;
  /** Called when the entry reaches the front. There may be nothing left to send by then. */
  readonly start: () => void;
  isOver: boolean;
}

/** Consumed entries are removed in batches of this size, because removing each one is O(n). */
const COMPACT_AT = 1024;

class Row {
  #turns: QueueEntry[] = [];
  #head = 0;

  first(): QueueEntry | undefined {
    while (this.#head < this.#turns.length) {
      const turn = this.#turns[this.#head] as QueueEntry;
      if (!turn.isOver) return turn;
      this.#head++;
      if (this.#head < COMPACT_AT && this.#head < this.#turns.length) continue;
      this.#turns = this.#turns.slice(this.#head);
      this.#head = 0;
    }
    return undefined;
  }

  add(turn: QueueEntry): void {
    this.#turns.push(turn);
  }

  /** Reinserts an entry in arrival order. The search is short, because it was just at the front. */
  putBack(turn: QueueEntry): void {
    let at = this.#head;
    while ((this.#turns[at]?.number ?? Number.POSITIVE_INFINITY) < turn.number) at++;
    this.#turns.splice(at, 0, turn);
  }
}

export class PriorityQueue {
  /** One FIFO queue per level. */
  readonly #rows: readonly [Row, Row, Row, Row] = [new Row(), new Row(), new Row(), new Row()];
  #number = 0;
  #taken = 0;

  /** Pass an entry's earlier `number` to requeue it without losing its position. */
  enter(level: Level, start: () => void, number?: number): QueueEntry {
    const turn: QueueEntry = { level, number: number ?? ++this.#number, start, isOver: false };
    if (number === undefined) this.#rows[level].add(turn);
    else this.#rows[level].putBack(turn);
    return turn;
  }

  get isEmpty(): boolean {
    const rows = this.#rows;
    return (rows[3].first() ?? rows[2].first() ?? rows[1].first() ?? rows[0].first()) === undefined;
  }

  take(): QueueEntry | undefined {
    let next: QueueEntry | undefined;
    const takesOldest = (this.#taken + 1) % TURNS_OLDEST === 0;
    for (let level = this.#rows.length - 1; level >= 0; level--) {
      const turn = this.#rows[level]?.first();
      if (turn === undefined) continue;
      if (next === undefined || turn.number < next.number) next = turn;
      if (!takesOldest) break;
    }
    if (next === undefined) return undefined;
    this.#taken++;
    next.isOver = true;
    return next;
  }
}
