/**
 * Decides whether a member that hears from no peer should wait for them.
 *
 * A lone survivor must alert at once, but a member that was offline must first ask what it has
 * missed. They differ in whether the rest of the network kept working when the peers fell silent.
 */

import {
  COMPARE_INTERVAL_MS,
  CONTACT_LOST_MS,
  FIRST_CONTACT_MS,
  OFFLINE_HOLD_MS_MAX,
} from "./limits.ts";

export class Contact {
  /** How long the peers get to reconnect once the network is back. */
  readonly #delayMs: number;
  #heardMs: number;
  #hasHeard = false;
  /** The first sign of a working network since a response became overdue. */
  #onlineMs: number | undefined;

  constructor(nowMs: number, delayMs: number) {
    this.#heardMs = nowMs;
    this.#delayMs = delayMs;
  }

  /** A peer was reachable at `atMs`. */
  recordResponse(atMs: number): void {
    this.#heardMs = Math.max(this.#heardMs, atMs);
    this.#hasHeard = true;
    this.#onlineMs = undefined;
  }

  /** A point or a query result has arrived, or a receiver has accepted a connection. */
  recordTraffic(nowMs: number): void {
    if (this.mayBeOffline(nowMs)) this.#onlineMs = nowMs;
  }

  mayBeOffline(nowMs: number): boolean {
    return this.#onlineMs === undefined && nowMs - this.#heardMs > 1.5 * COMPARE_INTERVAL_MS;
  }

  shouldWait(nowMs: number): boolean {
    const silentMs = nowMs - this.#heardMs;
    if (!this.#hasHeard && silentMs < FIRST_CONTACT_MS) return true;
    if (silentMs < CONTACT_LOST_MS) return false;
    if (this.#onlineMs === undefined) return silentMs < OFFLINE_HOLD_MS_MAX;
    const wasOffline = this.#onlineMs - this.#heardMs > CONTACT_LOST_MS + COMPARE_INTERVAL_MS;
    return wasOffline && nowMs < this.#onlineMs + this.#delayMs;
  }
}
