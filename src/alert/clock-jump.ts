/**
 * Notices that the wall clock was set back while the process runs: times that people wait for must not come an hour later. A
 * clock that jumps ahead may be right: perhaps this machine stood still for an hour.
 *
 * After a time in which the process did not run, the alerts that it knows may be over.
 */

import type { Clock } from "#lib/clock.ts";
import { CATCH_UP_MS, CLOCK_JUMP_MS, PROCESS_PAUSE_MS } from "./limits.ts";

export class ClockJumpDetector {
  readonly #clock: Clock;
  /** The wall clock less the monotonic one, ms, at the last call. */
  #ahead = Number.NaN;
  /** When it was called last, and until when this member learns what the others know; monotonic, ms. */
  #calledAt = Number.POSITIVE_INFINITY;
  #behindUntil = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The time by which the clock was set back since the last call, ms; 0 for the small corrections that every clock gets. */
  backMs(): number {
    const mono = this.#clock.monoMs();
    const ahead = this.#clock.now().ms - mono;
    const backMs = this.#ahead - ahead;
    if (mono - this.#calledAt - backMs > PROCESS_PAUSE_MS) {
      this.#behindUntil = mono + CATCH_UP_MS;
    }
    this.#ahead = ahead;
    this.#calledAt = mono;
    return backMs > CLOCK_JUMP_MS ? backMs : 0;
  }

  /** Nobody has called lately, because nothing waited. */
  begin(): void {
    this.#calledAt = Number.POSITIVE_INFINITY;
    this.backMs();
  }

  /** Did the process not run until a moment ago? */
  get isBehind(): boolean {
    return this.#clock.monoMs() < this.#behindUntil;
  }
}
