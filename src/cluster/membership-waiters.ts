/** Waits for conditions on the SWIM state. Conditions are checked after every step of the core. */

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

  /** Resolves to true once the predicate holds, or to false after `waitMs` or `end`. */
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

  /** Called after every step of the core. */
  stepped(): void {
    for (const waiter of this.#waiters) if (waiter.holds()) this.#settle(waiter, true);
  }

  /** Resolves all pending waits to false. */
  end(): void {
    for (const waiter of this.#waiters) this.#settle(waiter, false);
  }

  #settle(waiter: Waiter, held: boolean): void {
    waiter.cancel();
    this.#waiters.delete(waiter);
    waiter.resolve(held);
  }
}
