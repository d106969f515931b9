/**
 * Decides whose turn it is before a receiver: the worst level first, and among equals the one that came first.
 *
 * One turn in `TURNS_OLDEST` goes to the notification that has waited longest, so that recoveries and information are sent too
 * while new critical alerts keep coming.
 */

import type { Level } from "#alert/level.ts";
import { TURNS_OLDEST } from "#alert/limits.ts";

/** Somebody who waits: an event ID of a handler. */
export interface QueueEntry {
  readonly level: Level;
  /** Smaller came earlier; given by `enter`. */
  readonly number: number;
  /** Called when it has come; may find that there is nothing to send any more. */
  readonly start: () => void;
  isOver: boolean;
}

/** Taken from the head in bulk: one by one would cost the length each time. */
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

  /** Behind those that came before it: few, as it was at the head a moment ago. */
  putBack(turn: QueueEntry): void {
    let at = this.#head;
    while ((this.#turns[at]?.number ?? Number.POSITIVE_INFINITY) < turn.number) at++;
    this.#turns.splice(at, 0, turn);
  }
}

export class PriorityQueue {
  /** By level. */
  readonly #rows: readonly [Row, Row, Row, Row] = [new Row(), new Row(), new Row(), new Row()];
  #number = 0;
  #taken = 0;

  /** `number`: the place it had before, when its turn led to nothing. */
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
