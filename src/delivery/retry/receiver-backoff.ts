/**
 * Handlers whose receivers could not be reached, and when each is tried again: after pauses that double until the receiver
 * accepts something. An event that fails while others are accepted has pauses of its own.
 *
 * An event that failed several times in that way is a *suspect*: the receiver may never accept it. Suspects are tried one at a time.
 * An overloaded receiver makes suspects of many good events, so each suspect that it accepts lets two others go.
 */

import { BACKOFF_MAX_MS, BACKOFF_MIN_MS, SUSPECT_TRIES } from "#alert/limits.ts";
import type { Clock } from "#lib/clock.ts";

/** An event that is tried. */
export interface Retry {
  readonly event: { readonly topic: string };
  readonly handler: string;
  /** Failed attempts: the first, and each one since which the receiver had accepted other events. 0 = none. */
  tries: number;
  /** Monotonic, ms. */
  failedAt: number;
}

interface Backoff {
  pauseMs: number;
  /** Monotonic, ms. */
  nextAt: number;
  /** Did the receiver accept an event since the last look, and when last? Monotonic, ms. */
  hasRecovered: boolean;
  workedAt: number;
  /** Pauses so far. */
  count: number;
  /** Suspects that the receiver accepted since the last look. */
  cleared: number;
}

/** Where one message can hold all events, one attempt in so many has a single event: the receiver may refuse another one. */
const ONE_IN = 4;

export class ReceiverBackoff {
  readonly #clock: Clock;
  readonly #handlers = new Map<string, Backoff>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isEmpty(): boolean {
    return this.#handlers.size === 0;
  }

  /** Is every failing handler still in its pause? */
  get areAllWaiting(): boolean {
    const now = this.#clock.monoMs();
    for (const { hasRecovered, nextAt } of this.#handlers.values()) {
      if (hasRecovered || now >= nextAt) return false;
    }
    return this.#handlers.size > 0;
  }

  recordFailure(retry: Retry): void {
    const key = handlerKey(retry.event.topic, retry.handler);
    const known = this.#handlers.get(key);
    const now = this.#clock.monoMs();
    const workedAt = known?.workedAt ?? Number.NEGATIVE_INFINITY;
    if (retry.tries === 0 || workedAt >= retry.failedAt) retry.tries++;
    retry.failedAt = now;
    // Notifications that were under way together fail together.
    if (known !== undefined && !known.hasRecovered && now < known.nextAt) return;
    const pauseMs = Math.min(BACKOFF_MAX_MS, Math.max(BACKOFF_MIN_MS, 2 * (known?.pauseMs ?? 0)));
    const count = (known?.count ?? 0) + 1;
    const [nextAt, cleared] = [now + pauseMs, known?.cleared ?? 0];
    this.#handlers.set(key, { pauseMs, nextAt, hasRecovered: false, workedAt, count, cleared });
  }

  /** Does it have a pause of its own? */
  isBackingOff({ failedAt, tries }: Retry): boolean {
    const pauseMs = tries < 2 ? 0 : Math.min(BACKOFF_MAX_MS, BACKOFF_MIN_MS * 2 ** (tries - 1));
    return this.#clock.monoMs() < failedAt + pauseMs;
  }

  /** The receiver takes events again. `accepted`: the event, if it was owed. */
  recordSuccess(topic: string, handler: string, accepted: Retry | undefined): void {
    const backoff = this.#handlers.get(handlerKey(topic, handler));
    if (backoff === undefined) return;
    if (accepted !== undefined && isSuspect(accepted)) backoff.cleared++;
    backoff.hasRecovered = true;
    backoff.workedAt = this.#clock.monoMs();
    this.reset(topic, handler);
  }

  /** The handler or its service was defined anew: it need not wait, and what it refused before says nothing. */
  reset(topic: string, handler: string): void {
    const backoff = this.#handlers.get(handlerKey(topic, handler));
    if (backoff === undefined) return;
    backoff.nextAt = Number.NEGATIVE_INFINITY;
    backoff.pauseMs = 0;
  }

  hasRecovered(topic: string, handler: string): boolean {
    return this.#handlers.get(handlerKey(topic, handler))?.hasRecovered === true;
  }

  mayTry(topic: string, handler: string): boolean {
    const nextAt = this.#handlers.get(handlerKey(topic, handler))?.nextAt ?? 0;
    return this.#clock.monoMs() >= nextAt;
  }

  /** The number of events with which the present look tries a handler. `key`: see `keyOf`. */
  probeCount(key: string): number {
    return Math.max(1, 2 * (this.#handlers.get(key)?.cleared ?? 0));
  }

  /** The time until the handler is tried again, ms. */
  waitMs(topic: string, handler: string): number {
    const nextAt = this.#handlers.get(handlerKey(topic, handler))?.nextAt ?? 0;
    return Math.max(0, nextAt - this.#clock.monoMs());
  }

  /** Does the next attempt have a single event, also where one message could hold all? */
  probesSingly(topic: string, handler: string): boolean {
    return (this.#handlers.get(handlerKey(topic, handler))?.count ?? 0) % ONE_IN === 0;
  }

  forget(topic: string, handler: string): void {
    this.#handlers.delete(handlerKey(topic, handler));
  }

  clear(): void {
    this.#handlers.clear();
  }

  /**
   * A check of the owed events is over. `failing`: handlers that failed with an event that is still owed. `full`: those that had
   * no place for all events that their receivers accept again.
   */
  endRound(failing: ReadonlySet<string>, full: ReadonlySet<string>): void {
    for (const [key, backoff] of this.#handlers) {
      if (full.has(key)) continue;
      backoff.cleared = 0;
      backoff.hasRecovered = false;
      if (!failing.has(key)) this.#handlers.delete(key);
    }
  }
}

export function isSuspect({ tries }: Retry): boolean {
  return tries >= SUSPECT_TRIES;
}

export function handlerKey(topic: string, handler: string): string {
  return `${topic.length}:${topic}${handler}`;
}
