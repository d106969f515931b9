/** Notices long pauses of the process, during which requests wait in their sockets untimed. */

import { type Cancel, type Clock, everyAligned } from "#lib/clock.ts";
import { AFTER_PAUSE_MS, LATE_RESPONSE_MS, RESENT_WRITES_MS } from "./limits.ts";

const TICK_MS = 1_000;

export class ProcessPauses {
  readonly #clock: Clock;
  #awakeMs = 0;
  #watchedMs = 0;
  #resumedMs = Number.NEGATIVE_INFINITY;
  /** `undefined` while no agent writes, so that an idle server has no timer. */
  #cancelTick: Cancel | undefined = undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Call it for each write. After a pause, a write can run before the next tick. */
  watch(): void {
    this.#watchedMs = this.#clock.monoMs();
    this.#wake(this.#watchedMs);
    this.#cancelTick ??= everyAligned(this.#clock, TICK_MS, () => this.#tick());
  }

  /** True if a request that was read at this time may have waited until its agent gave up. */
  mayHaveDelayed(arrivedMs: number): boolean {
    return arrivedMs - this.#resumedMs <= AFTER_PAUSE_MS;
  }

  #wake(nowMs: number): void {
    if (this.#cancelTick !== undefined && nowMs - this.#awakeMs > LATE_RESPONSE_MS)
      this.#resumedMs = nowMs;
    this.#awakeMs = nowMs;
  }

  #tick(): void {
    this.#wake(this.#clock.monoMs());
    if (this.#awakeMs - this.#watchedMs < RESENT_WRITES_MS) return;
    this.#cancelTick?.();
    this.#cancelTick = undefined;
  }
}
