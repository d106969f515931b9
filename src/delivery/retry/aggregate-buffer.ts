/**
 * Events that handlers have taken and sum up later: on disk until they have, so that neither a kill nor a restart within the
 * interval costs them. Every owner of a topic keeps its own.
 */

import { type AlertEvent, eventKey } from "#alert/event.ts";
import type { Gathered } from "#alert/handler.ts";
import { OK } from "#alert/level.ts";
import type { DeferredEvent, DeferredStore } from "#alert/ports.ts";
import type { Log } from "#lib/log.ts";
import { FORGETTING, RowWriter } from "./retry-store.ts";

export interface AggregateBufferDeps {
  readonly log: Log;
  /** Absent: what is gathered is forgotten with the process. */
  readonly store: DeferredStore | undefined;
  /** Does another live member own the topic, too? */
  isShared(topic: string): boolean;
}

export class AggregateBuffer {
  readonly #deps: AggregateBufferDeps;
  readonly #rows: RowWriter;
  readonly #entries = new Map<string, DeferredEvent>();
  /** Keys of what an earlier start left and no handler has taken over yet. */
  readonly #left = new Set<string>();
  #isClosing = false;

  constructor(host: AggregateBufferDeps) {
    this.#deps = host;
    const { log, store = FORGETTING } = host;
    this.#rows = new RowWriter({ log, store }, (key) => this.#entries.get(key));
    for (const owed of store.load()) {
      const key = keyOf(owed.event, owed.handler);
      this.#entries.set(key, owed);
      this.#left.add(key);
    }
  }

  /** The store of a handler. */
  of(topic: string, handler: string): Gathered {
    /** Events that an earlier start left may be taken up again, too. */
    const earlier = new Set<string>();
    return {
      left: () => {
        const events: AlertEvent[] = [];
        for (const key of this.#left) {
          const owed = this.#entries.get(key);
          if (owed?.event.topic !== topic || owed.handler !== handler) continue;
          this.#left.delete(key);
          earlier.add(key);
          events.push(owed.event);
        }
        return events;
      },
      take: (event) => {
        const key = keyOf(event, handler);
        if (earlier.has(key)) return false;
        this.#entries.set(key, { event, handler, told: OK, since: event.time.ms });
        this.#rows.write(key);
        return true;
      },
      tell: (events, tell) => {
        if (this.#isClosing) return;
        tell();
        earlier.clear();
        for (const event of events) this.#forget(keyOf(event, handler));
      },
    };
  }

  /** Handlers are attached: what nobody has taken over belongs to one that is gone. */
  open(): void {
    for (const key of this.#left) this.#forget(key);
    this.#left.clear();
  }

  /** From now on events wait for the next start to be summed up. */
  close(): void {
    this.#isClosing = true;
  }

  /** Resolves when all are on disk, or with others; rejects when the disk refuses one. */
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
