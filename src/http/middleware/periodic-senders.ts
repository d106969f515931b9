/**
 * Decides which writes may wait a moment for others, because writes are cheaper in a batch.
 *
 * A client that sends its next write as soon as it has the response would be slowed down by the
 * wait. So only senders that pause between writes, as agents do, wait, and only while there are
 * enough of them to form batches.
 *
 * A sender is an address. Each connection of a client that reconnects or uses a pool looks periodic
 * by itself. Agents behind one address therefore do not wait, which only costs some CPU time.
 */

import {
  GATHERED_WRITES_PER_SECOND_MIN,
  PERIODIC_PAUSE_MS_MAX,
  PERIODIC_PAUSE_MS_MIN,
  PERIODIC_SENDERS_MAX,
} from "../limits.ts";

const SECOND_MS = 1_000;

export class PeriodicSenders {
  /** The time of each sender's last write, in two generations, so that silent senders expire. */
  #recent = new Map<string, number>();
  #older = new Map<string, number>();
  #generationEndMs = 0;
  /** The periodic writes since `#secondStartMs`. */
  #writes = 0;
  #secondStartMs = 0;
  #wereMany = false;

  /** Records a write from the address, and returns true if it may wait. */
  record(address: string, nowMs: number): boolean {
    const lastMs = this.#recent.get(address) ?? this.#older.get(address) ?? nowMs;
    if (nowMs >= this.#generationEndMs || this.#recent.size >= PERIODIC_SENDERS_MAX) {
      this.#older = this.#recent;
      this.#recent = new Map();
      this.#generationEndMs = nowMs + PERIODIC_PAUSE_MS_MAX;
    }
    this.#recent.set(address, nowMs);
    if (nowMs - lastMs < PERIODIC_PAUSE_MS_MIN) return false;
    const seconds = (nowMs - this.#secondStartMs) / SECOND_MS;
    if (seconds >= 1) {
      this.#wereMany = this.#writes >= GATHERED_WRITES_PER_SECOND_MIN * seconds;
      this.#writes = 0;
      this.#secondStartMs = nowMs;
    }
    this.#writes++;
    return this.#wereMany || this.#writes > GATHERED_WRITES_PER_SECOND_MIN;
  }
}
