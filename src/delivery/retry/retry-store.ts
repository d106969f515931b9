/** Writes deferred events to disk, with all changes of one tick in one commit. */

import type { AlertEvent } from "#alert/event.ts";
import type { DeferredEvent, DeferredStore } from "#alert/ports.ts";
import { errorMessage } from "#lib/errors.ts";
import type { Log } from "#lib/log.ts";

export class RowWriter {
  readonly #store: DeferredStore;
  readonly #log: Log;
  readonly #rowOf: (key: string) => DeferredEvent | undefined;
  /** The keys of the rows to write or delete. */
  readonly #changed = new Set<string>();
  readonly #refused = new Set<string>();
  /** Resolves when all commits so far have ended. */
  #writing: Promise<unknown> = Promise.resolve();
  #isScheduled = false;
  /** The error of the last write that failed. */
  #refusal: unknown;

  /** `rowOf` returns a key's current value when the row is written. */
  constructor(
    { log, store }: { readonly log: Log; readonly store: DeferredStore },
    rowOf: (key: string) => DeferredEvent | undefined,
  ) {
    this.#store = store;
    this.#log = log;
    this.#rowOf = rowOf;
  }

  get areWritten(): boolean {
    return this.#changed.size + this.#refused.size === 0;
  }

  write(key: string): void {
    this.#changed.add(key);
    this.writeAgain();
  }

  /** Retries the writes that failed. */
  writeAgain(): void {
    for (const key of this.#refused) this.#changed.add(key);
    this.#refused.clear();
    if (this.#changed.size === 0 || this.#isScheduled) return;
    this.#isScheduled = true;
    const earlier = this.#writing;
    this.#writing = this.#writeChanged().then(() => earlier);
  }

  /**
   * Resolves when every deferred event is on disk or passes `isElsewhere`. Rejects if a write
   * fails.
   */
  async settled(isElsewhere: (event: AlertEvent) => boolean = () => false): Promise<void> {
    await this.#writing;
    for (const key of this.#refused) {
      const deferred = this.#rowOf(key);
      // A failed deletion is ignored, because it can cause a duplicate but not a lost alert.
      if (deferred !== undefined && !isElsewhere(deferred.event)) throw this.#refusal;
    }
  }

  /** Does not wait for earlier commits, so that the rows share a commit with the topic states. */
  async #writeChanged(): Promise<void> {
    await Promise.resolve();
    this.#isScheduled = false;
    const keys = [...this.#changed];
    this.#changed.clear();
    try {
      await this.#store.write(keys.map((key) => ({ key, value: this.#rowOf(key) })));
    } catch (error) {
      for (const key of keys) this.#refused.add(key);
      this.#refusal = error;
      this.#log.error("queued events are not on disk yet", { err: errorMessage(error) });
    }
  }
}

/** Keeps nothing across restarts. */
export const FORGETTING: DeferredStore = { load: () => [], write: () => Promise.resolve() };
