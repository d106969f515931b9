/**
 * Stores the events that `aggregate` handlers have buffered, so that a crash or restart does not
 * lose them. Every owner of a topic has its own buffer.
 */

import { type AlertEvent, eventKey } from "#alert/event.ts";
import type { AggregateStore } from "#alert/handler.ts";
import { OK } from "#alert/level.ts";
import type { DeferredEvent, DeferredStore } from "#alert/ports.ts";
import type { Log } from "#lib/log.ts";
import { FORGETTING, RowWriter } from "./retry-store.ts";

export interface AggregateBufferDeps {
  readonly log: Log;
  /** If absent, buffered events are lost on restart. */
  readonly store: DeferredStore | undefined;
  /** True if another live member also owns the topic. */
  isShared(topic: string): boolean;
}

export class AggregateBuffer {
  readonly #deps: AggregateBufferDeps;
  readonly #rows: RowWriter;
  readonly #entries = new Map<string, DeferredEvent>();
  /** The keys of events from before the restart that no handler has claimed yet. */
  readonly #left = new Set<string>();
  #isClosing = false;

  constructor(deps: AggregateBufferDeps) {
    this.#deps = deps;
    const { log, store = FORGETTING } = deps;
    this.#rows = new RowWriter({ log, store }, (key) => this.#entries.get(key));
    for (const deferred of store.load()) {
      const key = keyOf(deferred.event, deferred.handler);
      this.#entries.set(key, deferred);
      this.#left.add(key);
    }
  }

  /** Returns the buffer of one handler. */
  of(topic: string, handler: string): AggregateStore {
    /** Buffered events from before the restart may also be resumed as pending events. */
    const earlier = new Set<string>();
    return {
      left: () => {
        const events: AlertEvent[] = [];
        for (const key of this.#left) {
          const deferred = this.#entries.get(key);
          if (deferred?.event.topic !== topic || deferred.handler !== handler) continue;
          this.#left.delete(key);
          earlier.add(key);
          events.push(deferred.event);
        }
        return events;
      },
      take: (event) => {
        const key = keyOf(event, handler);
        if (earlier.has(key)) return false;
        this.#entries.set(key, { event, handler, lastSentLevel: OK, since: event.time.ms });
        this.#rows.write(key);
        return true;
      },
      flush: (events, aggregate) => {
        if (this.#isClosing) return;
        aggregate();
        earlier.clear();
        for (const event of events) this.#forget(keyOf(event, handler));
      },
    };
  }

  /** Called once all handlers are attached. Unclaimed events belong to a deleted handler. */
  open(): void {
    for (const key of this.#left) this.#forget(key);
    this.#left.clear();
  }

  /** Leaves the remaining events for the next process to aggregate. */
  close(): void {
    this.#isClosing = true;
  }

  /** Resolves when all events are on disk or at another owner. Rejects if a write fails. */
  async settled(): Promise<void> {
    if (this.#entries.size === 0) return;
    this.#rows.writeAgain();
    await this.#rows.settled(({ topic }) => this.#deps.isShared(topic));
  }

  #forget(key: string): void {
    if (this.#entries.delete(key)) this.#rows.write(key);
  }
}

function keyOf(event: AlertEvent, handler: string): string {
  return JSON.stringify([handler, eventKey(event)]);
}
