/** Waits for something that the membership core comes to by itself: looked at after each of its steps. */

import type { Cancel, Clock } from "#lib/clock.ts";

interface Waiter {
  readonly holds: () => boolean;
  readonly resolve: (held: boolean) => void;
  readonly cancel: Cancel;
}

export class StepWaits {
  readonly #clock: Clock;
  readonly #waiters = new Set<Waiter>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** True as soon as the predicate holds, false after `waitMs` or `end`. */
  until(holds: () => boolean, waitMs: number): Promise<boolean> {
    if (holds()) return Promise.resolve(true);
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const waiter: Waiter = {
      holds,
      resolve,
      cancel: this.#clock.after(waitMs, () => this.#settle(waiter, holds())),
    };
    this.#waiters.add(waiter);
    return promise;
  }

  /** The core made a step. */
  stepped(): void {
    for (const waiter of this.#waiters) if (waiter.holds()) this.#settle(waiter, true);
  }

  /** There are no more steps. */
  end(): void {
    for (const waiter of this.#waiters) this.#settle(waiter, false);
  }

  #settle(waiter: Waiter, held: boolean): void {
    waiter.cancel();
    this.#waiters.delete(waiter);
    waiter.resolve(held);
  }
}
