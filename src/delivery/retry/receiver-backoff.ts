/**
 * Handlers whose receivers could not be reached, and when each is tried again: after pauses that double until the receiver
 * accepts something. An event that fails while others are accepted has pauses of its own.
 *
 * An event that failed several times in that way is a *suspect*: the receiver may never accept it. Suspects are tried one at a time.
 * An overloaded receiver makes suspects of many good events, so each suspect that it accepts lets two others go.
 */

import { OWED_PAUSE_MAX_MS, OWED_PAUSE_MS, OWED_TRIES_TOGETHER } from "#alert/limits.ts";
import type { Clock } from "#lib/clock.ts";

/** An event that is tried. */
export interface Tried {
  readonly event: { readonly topic: string };
  readonly handler: string;
  /** Failed attempts: the first, and each one since which the receiver had accepted other events. 0 = none. */
  tries: number;
  /** Monotonic, ms. */
  failedAt: number;
}

interface Trouble {
  pauseMs: number;
  /** Monotonic, ms. */
  nextAt: number;
  /** Did the receiver accept an event since the last look, and when last? Monotonic, ms. */
  isOver: boolean;
  workedAt: number;
  /** Pauses so far. */
  count: number;
  /** Suspects that the receiver accepted since the last look. */
  cleared: number;
}

/** Where one message can hold all events, one attempt in so many has a single event: the receiver may refuse another one. */
const ONE_IN = 4;

export class Troubles {
  readonly #clock: Clock;
  readonly #troubles = new Map<string, Trouble>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isNone(): boolean {
    return this.#troubles.size === 0;
  }

  failed(tried: Tried): void {
    const key = keyOf(tried.event.topic, tried.handler);
    const known = this.#troubles.get(key);
    const now = this.#clock.monoMs();
    const workedAt = known?.workedAt ?? Number.NEGATIVE_INFINITY;
    if (tried.tries === 0 || workedAt >= tried.failedAt) tried.tries++;
    tried.failedAt = now;
    // Notifications that were under way together fail together.
    if (known !== undefined && !known.isOver && now < known.nextAt) return;
    const pauseMs = Math.min(OWED_PAUSE_MAX_MS, Math.max(OWED_PAUSE_MS, 2 * (known?.pauseMs ?? 0)));
    const count = (known?.count ?? 0) + 1;
    const [nextAt, cleared] = [now + pauseMs, known?.cleared ?? 0];
    this.#troubles.set(key, { pauseMs, nextAt, isOver: false, workedAt, count, cleared });
  }

  /** Does it have a pause of its own? */
  isResting({ failedAt, tries }: Tried): boolean {
    const pauseMs = tries < 2 ? 0 : Math.min(OWED_PAUSE_MAX_MS, OWED_PAUSE_MS * 2 ** (tries - 1));
    return this.#clock.monoMs() < failedAt + pauseMs;
  }

  /** The receiver takes events again. `accepted`: the event, if it was owed. */
  works(topic: string, handler: string, accepted: Tried | undefined): void {
    const trouble = this.#troubles.get(keyOf(topic, handler));
    if (trouble === undefined) return;
    if (accepted !== undefined && isSuspect(accepted)) trouble.cleared++;
    trouble.isOver = true;
    trouble.workedAt = this.#clock.monoMs();
    this.retry(topic, handler);
  }

  /** The handler or its service was defined anew: it need not wait, and what it refused before says nothing. */
  retry(topic: string, handler: string): void {
    const trouble = this.#troubles.get(keyOf(topic, handler));
    if (trouble === undefined) return;
    trouble.nextAt = Number.NEGATIVE_INFINITY;
    trouble.pauseMs = 0;
  }

  isOver(topic: string, handler: string): boolean {
    return this.#troubles.get(keyOf(topic, handler))?.isOver === true;
  }

  mayTry(topic: string, handler: string): boolean {
    const nextAt = this.#troubles.get(keyOf(topic, handler))?.nextAt ?? 0;
    return this.#clock.monoMs() >= nextAt;
  }

  /** The number of events with which the present look tries a handler. `key`: see `keyOf`. */
  triedAtOnce(key: string): number {
    return Math.max(1, 2 * (this.#troubles.get(key)?.cleared ?? 0));
  }

  /** The time until the handler is tried again, ms. */
  waitMs(topic: string, handler: string): number {
    const nextAt = this.#troubles.get(keyOf(topic, handler))?.nextAt ?? 0;
    return Math.max(0, nextAt - this.#clock.monoMs());
  }

  /** Does the next attempt have a single event, also where one message could hold all? */
  isOneTried(topic: string, handler: string): boolean {
    return (this.#troubles.get(keyOf(topic, handler))?.count ?? 0) % ONE_IN === 0;
  }

  forget(topic: string, handler: string): void {
    this.#troubles.delete(keyOf(topic, handler));
  }

  clear(): void {
    this.#troubles.clear();
  }

  /**
   * A check of the owed events is over. `failing`: handlers that failed with an event that is still owed. `full`: those that had
   * no place for all events that their receivers accept again.
   */
  looked(failing: ReadonlySet<string>, full: ReadonlySet<string>): void {
    for (const [key, trouble] of this.#troubles) {
      if (full.has(key)) continue;
      trouble.cleared = 0;
      trouble.isOver = false;
      if (!failing.has(key)) this.#troubles.delete(key);
    }
  }
}

export function isSuspect({ tries }: Tried): boolean {
  return tries >= OWED_TRIES_TOGETHER;
}

export function keyOf(topic: string, handler: string): string {
  return JSON.stringify([topic, handler]);
}
