/**
 * Handlers of inline topics that were closed: they still send the events that were raised before.
 *
 * Events of one ID are sent one after the other, so when a task ends, most of a burst may still wait. The handlers stay until
 * nothing of their topic waits any more, or until the number of waiting events has not fallen for the drain time. It cannot fall
 * while a receiver wants a pause; how long that may go on is bounded, too.
 */

import { LEAVING_LOOK_MS } from "#alert/limits.ts";
import type { Cancel, Clock } from "#lib/clock.ts";
import type { AttachedHandler } from "./active-handler.ts";

export interface LeavingHost {
  readonly clock: Clock;
  readonly drainMs: number;
  /** The longest that pauses of receivers may hold them up, ms. */
  readonly ageMaxMs: number;
  /** Events of the topic for which notifications may still have to be sent. */
  pending(topic: string): number;
  retire(handler: AttachedHandler): void;
}

interface Leaving {
  readonly handlers: readonly AttachedHandler[];
  readonly began: number;
  least: number;
  /** When `least` became less, ms. */
  since: number;
  cancelLook: Cancel;
  /** Called at their end. */
  next: (() => void) | undefined;
}

export class LeavingHandlers {
  readonly #host: LeavingHost;
  readonly #topics = new Map<string, Leaving>();

  constructor(host: LeavingHost) {
    this.#host = host;
  }

  find(topic: string, id: string): AttachedHandler | undefined {
    return this.#topics.get(topic)?.handlers.find((handler) => handler.identity.id === id);
  }

  add(topic: string, handlers: readonly AttachedHandler[]): void {
    this.end(topic);
    const since = this.#host.clock.monoMs();
    const leaving: Leaving = {
      handlers,
      began: since,
      least: Number.POSITIVE_INFINITY,
      since,
      cancelLook: () => {},
      next: undefined,
    };
    this.#topics.set(topic, leaving);
    this.#look(topic, leaving);
  }

  /** Runs something once the handlers of a topic have gone: at once when there are none. */
  whenGone(topic: string, next: () => void): void {
    const leaving = this.#topics.get(topic);
    if (leaving === undefined) next();
    else leaving.next = next;
  }

  /** The topic is opened anew: what waits for the end of the old handlers must not wait any more. */
  reopened(topic: string): void {
    if (this.#topics.get(topic)?.next !== undefined) this.end(topic);
  }

  /** Lets the handlers of a topic go now. */
  end(topic: string): void {
    const leaving = this.#topics.get(topic);
    if (leaving === undefined) return;
    this.#topics.delete(topic);
    leaving.cancelLook();
    for (const handler of leaving.handlers) this.#host.retire(handler);
    leaving.next?.();
  }

  endAll(): void {
    for (const topic of [...this.#topics.keys()]) this.end(topic);
  }

  #look(topic: string, leaving: Leaving): void {
    const { ageMaxMs, clock, drainMs } = this.#host;
    const pending = this.#host.pending(topic);
    const now = clock.monoMs();
    const isPaused = leaving.handlers.some((handler) => handler.pace().pausedMs > 0);
    if (pending < leaving.least || (isPaused && now - leaving.began < ageMaxMs)) {
      leaving.least = pending;
      leaving.since = now;
    }
    if (pending === 0 || now - leaving.since >= drainMs) this.end(topic);
    else leaving.cancelLook = clock.after(LEAVING_LOOK_MS, () => this.#look(topic, leaving));
  }
}
