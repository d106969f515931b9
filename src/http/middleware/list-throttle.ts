/**
 * Once the lists of a turn of the event loop have taken some time, further ones begin one in each turn: those that are asked for
 * at the same moment would hold up everybody else together, and not each for itself.
 *
 * Other requests never wait, because the runtime closes connections whose clients have ended their side and wait.
 */

import type { Clock } from "#lib/clock.ts";
import { TURN_OF_REQUESTS_MS } from "../limits.ts";

export class SingleFile {
  readonly #clock: Clock;
  readonly #waiting: (() => void)[] = [];
  /** The time at which the first request of this turn began, ms; `undefined` before that. */
  #begunAt: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Resolves when it is the caller's turn; `undefined`: it is. */
  turn(): Promise<void> | undefined {
    if (this.#begunAt === undefined) this.#take();
    else if (this.#waiting.length > 0 || this.#isLong(this.#begunAt)) {
      return new Promise((begin) => this.#waiting.push(begin));
    }
    return undefined;
  }

  #isLong(begunAt: number): boolean {
    return this.#clock.monoMs() - begunAt >= TURN_OF_REQUESTS_MS;
  }

  #take(): void {
    this.#begunAt = this.#clock.monoMs();
    setImmediate(() => {
      this.#begunAt = undefined;
      const next = this.#waiting.shift();
      if (next === undefined) return;
      this.#take();
      next();
    });
  }
}
