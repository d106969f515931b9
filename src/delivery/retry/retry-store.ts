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
  #writing: Promise<void> | undefined;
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
    return this.#changed.size === 0;
  }

  write(key: string): void {
    this.#changed.add(key);
    this.writeAgain();
  }

  /** Tries once more what could not be written. */
  writeAgain(): void {
    if (this.#changed.size > 0) this.#writing ??= this.#writeAll();
  }

  /** Resolves when what is owed by now is on disk, or `isElsewhere`; rejects when the disk refuses it. */
  async settled(isElsewhere: (event: AlertEvent) => boolean = () => false): Promise<void> {
    await this.#writing;
    for (const key of this.#changed) {
      const owed = this.#rowOf(key);
      // A removal that is missing costs a repetition and no alert.
      if (owed !== undefined && !isElsewhere(owed.event)) throw this.#refusal;
    }
  }

  async #writeAll(): Promise<void> {
    await Promise.resolve();
    while (this.#changed.size > 0) {
      const keys = [...this.#changed];
      this.#changed.clear();
      try {
        await this.#store.write(keys.map((key) => ({ key, owed: this.#rowOf(key) })));
      } catch (error) {
        for (const key of keys) this.#changed.add(key);
        this.#refusal = error;
        this.#log.error("owed events are not on disk yet", { err: errorMessage(error) });
        break;
      }
    }
    this.#writing = undefined;
  }
}

/** Keeps nothing across restarts. */
export const FORGETTING: DeferredStore = { load: () => [], write: () => Promise.resolve() };

/** The key of what a handler is owed: one event of each ID. */
export function keyOf({ topic, id }: Pick<AlertEvent, "topic" | "id">, handler: string): string {
  return JSON.stringify([topic, handler, id]);
}
