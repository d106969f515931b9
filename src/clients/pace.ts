/**
 * Lets the event loop turn while a large answer is read: data that is there already comes without
 * any waiting, and gossip, RPC and the API must stay prompt. Of many readers one goes on in each
 * turn.
 */

import type { Clock } from "#lib/clock.ts";

/** The time after which a reader gives others a turn, ms. */
const TURN_MS = 5;

/** Readers that wait for a turn, the first one first. */
const waiting = new WeakMap<Clock, (() => void)[]>();

export class Pace {
  readonly #clock: Clock;
  #sinceMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#sinceMs = clock.monoMs();
  }

  /** Returns at once, or after a turn of the event loop when the last one was too long ago. */
  async step(): Promise<void> {
    if (this.#clock.monoMs() - this.#sinceMs < TURN_MS) return;
    await nextTurn(this.#clock);
    this.#sinceMs = this.#clock.monoMs();
  }
}

function nextTurn(clock: Clock): Promise<void> {
  const readers = waiting.get(clock) ?? [];
  waiting.set(clock, readers);
  const goOn = (): void => {
    const next = readers.shift();
    if (readers.length > 0) clock.after(0, goOn);
    next?.();
  };
  return new Promise((done) => {
    if (readers.push(done) === 1) clock.after(0, goOn);
  });
}
