/**
 * Many timers behind one: a heap ordered by time, then by creation, so that runs repeat exactly.
 *
 * Cancelled entries stay until their time; waits are seconds, so they are few compared to the
 * events.
 */

import { Heap } from "./heap.ts";

export interface HeapTimer {
  readonly at: number;
  live: boolean;
}

interface Entry extends HeapTimer {
  readonly order: number;
  fire(): void;
}

class Timer<T> implements Entry {
  readonly at: number;
  readonly order: number;
  live = true;
  readonly #run: (subject: T) => void;
  readonly #subject: T;

  constructor(at: number, order: number, run: (subject: T) => void, subject: T) {
    this.at = at;
    this.order = order;
    this.#run = run;
    this.#subject = subject;
  }

  fire(): void {
    const run = this.#run;
    run(this.#subject);
  }
}

export class TimerHeap {
  readonly #heap = new Heap(compareEntries);
  #order = 0;

  set(at: number, run: () => void): HeapTimer {
    return this.setFor(undefined, at, run);
  }

  /**
   * The same with what `run` is given: where there are many timers, one function serves them all.
   */
  setFor<T>(subject: T, at: number, run: (subject: T) => void): HeapTimer {
    const timer = new Timer(at, this.#order++, run, subject);
    this.#heap.add(timer);
    return timer;
  }

  /** When the next live timer is due; `undefined` when there is none. */
  nextAt(): number | undefined {
    for (;;) {
      const { first } = this.#heap;
      if (first === undefined || first.live) return first?.at;
      this.#heap.take();
    }
  }

  /** Runs everything due, also what these runs set for a time not after `now`. */
  runDue(now: number): void {
    for (;;) {
      const at = this.nextAt();
      if (at === undefined || at > now) return;
      const entry = this.#heap.take();
      if (entry === undefined) return;
      entry.live = false;
      entry.fire();
    }
  }
}

function compareEntries(a: Entry, b: Entry): number {
  return a.at - b.at || a.order - b.order;
}
