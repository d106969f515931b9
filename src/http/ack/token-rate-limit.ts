/**
 * Counts addresses that open nothing, by where they come from.
 *
 * A token is read before anybody looks here, so whoever has a right one is never kept waiting by those who guess.
 */

import type { Clock } from "#lib/clock.ts";
import { MINUTE_MS } from "#lib/time-units.ts";
import { WRONG_ACKS_MAX, WRONG_ACKS_PER_SOURCE_MAX } from "../limits.ts";

export class WrongTokens {
  readonly #clock: Clock;
  /** Of this minute; never more than `WRONG_ACKS_MAX`. */
  readonly #sources = new Map<string, number>();
  #count = 0;
  #endMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** False: there were too many in this minute. */
  take(source: string): boolean {
    const now = this.#clock.monoMs();
    if (now >= this.#endMs) {
      this.#endMs = now + MINUTE_MS;
      this.#count = 0;
      this.#sources.clear();
    }
    const ofSource = this.#sources.get(source) ?? 0;
    if (this.#count >= WRONG_ACKS_MAX || ofSource >= WRONG_ACKS_PER_SOURCE_MAX) return false;
    this.#count++;
    this.#sources.set(source, ofSource + 1);
    return true;
  }
}
