/** Rows of owed events on their way to disk: what changes within one turn is one commit. */

import type { AlertEvent } from "#alert/event.ts";
import type { DeferredEvent, DeferredStore } from "#alert/ports.ts";
import { errorMessage } from "#lib/errors.ts";
import type { Log } from "#lib/log.ts";

export class RowWriter {
  readonly #store: DeferredStore;
  readonly #log: Log;
  readonly #rowOf: (key: string) => DeferredEvent | undefined;
  /** To be written or removed. */
  readonly #changed = new Set<string>();
  readonly #refused = new Set<string>();
  /** Resolves when all commits so far have ended. */
  #writing: Promise<unknown> = Promise.resolve();
  #isScheduled = false;
  /** The error of the last write that failed. */
  #refusal: unknown;

  /** `rowOf`: what a key stands for when it is written. */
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

  /** Tries once more what could not be written. */
  writeAgain(): void {
    for (const key of this.#refused) this.#changed.add(key);
    this.#refused.clear();
    if (this.#changed.size === 0 || this.#isScheduled) return;
    this.#isScheduled = true;
    const earlier = this.#writing;
    this.#writing = this.#writeChanged().then(() => earlier);
  }

  /** Resolves when what is owed by now is on disk, or `isElsewhere`; rejects when the disk refuses it. */
  async settled(isElsewhere: (event: AlertEvent) => boolean = () => false): Promise<void> {
    await this.#writing;
    for (const key of this.#refused) {
      const owed = this.#rowOf(key);
      // A removal that is missing costs a repetition and no alert.
      if (owed !== undefined && !isElsewhere(owed.event)) throw this.#refusal;
    }
  }

  /** It does not wait for earlier commits: the rows belong in one commit with the topic states. */
  async #writeChanged(): Promise<void> {
    await Promise.resolve();
    this.#isScheduled = false;
    const keys = [...this.#changed];
    this.#changed.clear();
    try {
      await this.#store.write(keys.map((key) => ({ key, owed: this.#rowOf(key) })));
    } catch (error) {
      for (const key of keys) this.#refused.add(key);
      this.#refusal = error;
      this.#log.error("queued events are not on disk yet", { err: errorMessage(error) });
    }
  }
}

/** Keeps nothing across restarts. */
export const FORGETTING: DeferredStore = { load: () => [], write: () => Promise.resolve() };
