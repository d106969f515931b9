/** A persistent map of events, with a periodic timer that runs while the map is not empty. */

import type { AlertEvent } from "#alert/event.ts";
import type { DeferredEvent, DeferredStore } from "#alert/ports.ts";
import { type Cancel, type Clock, everyAligned } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import { FORGETTING, RowWriter } from "./retry-store.ts";

export interface PersistentEventTableDeps {
  readonly clock: Clock;
  readonly log: Log;
  /** If absent, the events are lost on restart. */
  readonly store: DeferredStore | undefined;
  readonly tickMs: number;
  tick(): void;
}

export class PersistentEventTable<Entry extends DeferredEvent> {
  readonly #deps: PersistentEventTableDeps;
  /** Oldest first. */
  readonly #entries = new Map<string, Entry>();
  readonly #rows: RowWriter;
  #cancelTicks: Cancel | undefined;
  #isOpen = false;

  constructor(deps: PersistentEventTableDeps) {
    this.#deps = deps;
    const { log, store = FORGETTING } = deps;
    this.#rows = new RowWriter({ log, store }, (key) => this.#entries.get(key));
  }

  /**
   * Loads the stored rows. The callback returns `undefined` for rows that belong to another table.
   */
  load(
    read: (deferred: DeferredEvent) => { readonly key: string; readonly entry: Entry } | undefined,
  ): void {
    for (const deferred of this.#deps.store?.load() ?? []) {
      const known = read(deferred);
      if (known !== undefined) this.#entries.set(known.key, known.entry);
    }
  }

  /** Starts the timer. Call it once the handlers are attached. */
  open(): void {
    this.#isOpen = true;
    this.#begin();
  }

  close(): void {
    this.#isOpen = false;
    this.#end();
  }

  get size(): number {
    return this.#entries.size;
  }

  get(key: string): Entry | undefined {
    return this.#entries.get(key);
  }

  all(): IterableIterator<Entry> {
    return this.#entries.values();
  }

  /** The entry is written to disk asynchronously. */
  set(key: string, entry: Entry): void {
    this.#entries.set(key, entry);
    this.#begin();
  }

  write(key: string): void {
    this.#rows.write(key);
  }

  forget(key: string): boolean {
    const isKnown = this.#entries.delete(key);
    if (isKnown) this.#rows.write(key);
    return isKnown;
  }

  /** Resolves when every event is on disk or passes `isElsewhere`. Rejects if a write fails. */
  settled(isElsewhere?: (event: AlertEvent) => boolean): Promise<void> {
    return this.#rows.settled(isElsewhere);
  }

  #begin(): void {
    if (!this.#isOpen || this.#cancelTicks !== undefined || !this.#isNeeded()) return;
    const { clock, tickMs } = this.#deps;
    this.#cancelTicks = everyAligned(clock, tickMs, () => {
      this.#deps.tick();
      this.#rows.writeAgain();
      if (!this.#isNeeded()) this.#end();
    });
  }

  #end(): void {
    this.#cancelTicks?.();
    this.#cancelTicks = undefined;
  }

  #isNeeded(): boolean {
    return this.#entries.size > 0 || !this.#rows.areWritten;
  }
}
