/**
 * Handlers of inline topics that were closed: they still send the events that were raised before.
 *
 * Events of one ID are sent one after the other, so when a task ends, most of a burst may still wait. The handlers stay until
 * nothing of their topic waits any more, or until the number of waiting events has not fallen for the drain time. It cannot fall
 * while a receiver wants a pause; how long that may go on is bounded, too.
 */

import { LEAVING_LOOK_MS } from "#alert/limits.ts";
import type { Cancel, Clock } from "#lib/clock.ts";
import type { ActiveHandler } from "./active-handler.ts";

export interface DrainingHandlersDeps {
  readonly clock: Clock;
  readonly drainMs: number;
  /** The longest that pauses of receivers may hold them up, ms. */
  readonly ageMaxMs: number;
  /** Events of the topic for which notifications may still have to be sent. */
  pending(topic: string): number;
  retire(handler: ActiveHandler): void;
}

interface Draining {
  readonly handlers: readonly ActiveHandler[];
  readonly began: number;
  least: number;
  /** When `least` became less, ms. */
  since: number;
  cancelCheck: Cancel;
  /** Called at their end. */
  next: (() => void) | undefined;
}

export class DrainingHandlers {
  readonly #deps: DrainingHandlersDeps;
  readonly #topics = new Map<string, Draining>();

  constructor(host: DrainingHandlersDeps) {
    this.#deps = host;
  }

  find(topic: string, id: string): ActiveHandler | undefined {
    return this.#topics.get(topic)?.handlers.find((handler) => handler.identity.id === id);
  }

  add(topic: string, handlers: readonly ActiveHandler[]): void {
    this.end(topic);
    const since = this.#deps.clock.monoMs();
    const draining: Draining = {
      handlers,
      began: since,
      least: Number.POSITIVE_INFINITY,
      since,
      cancelCheck: () => {},
      next: undefined,
    };
    this.#topics.set(topic, draining);
    this.#check(topic, draining);
  }

  /** Runs something once the handlers of a topic have gone: at once when there are none. */
  whenGone(topic: string, next: () => void): void {
    const draining = this.#topics.get(topic);
    if (draining === undefined) next();
    else draining.next = next;
  }

  /** The topic is opened anew: what waits for the end of the old handlers must not wait any more. */
  reopened(topic: string): void {
    if (this.#topics.get(topic)?.next !== undefined) this.end(topic);
  }

  /** Lets the handlers of a topic go now. */
  end(topic: string): void {
    const draining = this.#topics.get(topic);
    if (draining === undefined) return;
    this.#topics.delete(topic);
    draining.cancelCheck();
    for (const handler of draining.handlers) this.#deps.retire(handler);
    draining.next?.();
  }

  endAll(): void {
    for (const topic of [...this.#topics.keys()]) this.end(topic);
  }

  #check(topic: string, draining: Draining): void {
    const { ageMaxMs, clock, drainMs } = this.#deps;
    const pending = this.#deps.pending(topic);
    const now = clock.monoMs();
    const isPaused = draining.handlers.some((handler) => handler.pace().pausedMs > 0);
    if (pending < draining.least || (isPaused && now - draining.began < ageMaxMs)) {
      draining.least = pending;
      draining.since = now;
    }
    if (pending === 0 || now - draining.since >= drainMs) this.end(topic);
    else draining.cancelCheck = clock.after(LEAVING_LOOK_MS, () => this.#check(topic, draining));
  }
}
