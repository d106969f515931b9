/**
 * Cooperative yielding to the event loop.
 *
 * Awaiting data that is already available only runs microtasks, so long work would delay gossip,
 * RPC and the API unless it yields explicitly.
 */

import type { Clock } from "./clock.ts";

/** How long a `TimeSlice` lets one task run before it yields. */
const SLICE_MS = 5;

/** How long a `TurnBudget` admits work within one turn of the event loop. */
const BUDGET_MS = 0.5;

/** Resolves in a later turn of the event loop, after pending I/O and timers. */
export function yieldToEventLoop(clock: Clock): Promise<void> {
  return new Promise((resolve) => void clock.after(0, resolve));
}

/**
 * Splits one long task into time slices. If several tasks have yielded, only one of them resumes in
 * each turn of the event loop.
 */
export class TimeSlice {
  readonly #clock: Clock;
  #sinceMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#sinceMs = clock.monoMs();
  }

  /** Yields if the current time slice is used up. */
  async yieldIfDue(): Promise<void> {
    if (this.#clock.monoMs() - this.#sinceMs < SLICE_MS) return;
    await nextTurn(this.#clock);
    this.#sinceMs = this.#clock.monoMs();
  }
}

/** The tasks that have yielded, in FIFO order. */
const waiting = new WeakMap<Clock, (() => void)[]>();

function nextTurn(clock: Clock): Promise<void> {
  const queue = waiting.get(clock) ?? [];
  waiting.set(clock, queue);
  const resumeNext = (): void => {
    const next = queue.shift();
    if (queue.length > 0) clock.after(0, resumeNext);
    next?.();
  };
  return new Promise((done) => {
    if (queue.push(done) === 1) clock.after(0, resumeNext);
  });
}

/**
 * Spreads many short jobs that become ready together over several turns of the event loop, so that
 * incoming points do not have to wait for all of them.
 */
export class TurnBudget {
  readonly #clock: Clock;
  readonly #waiting: (() => void)[] = [];
  /** Whether a job has run in the current turn, starting at `#sinceMs`. */
  #isTaken = false;
  #sinceMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns `undefined` if the caller may run now, or else a promise for its turn. */
  take(): Promise<void> | undefined {
    const now = this.#clock.monoMs();
    if (!this.#isTaken) this.#begin(now);
    else if (this.#waiting.length > 0 || now - this.#sinceMs >= BUDGET_MS) {
      return new Promise((done) => this.#waiting.push(done));
    }
    return undefined;
  }

  #begin(now: number): void {
    this.#isTaken = true;
    this.#sinceMs = now;
    this.#clock.after(0, () => {
      const next = this.#waiting.shift();
      this.#isTaken = false;
      if (next === undefined) return;
      this.#begin(this.#clock.monoMs());
      next();
    });
  }
}
