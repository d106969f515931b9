/** Implements `DeferredStore` on a database table. */

import type { DeferredEvent, DeferredStore } from "#alert/ports.ts";
import { isStorableKey } from "#storage/encode.ts";
import { put, remove, type Store, type TableCodec } from "#storage/store.ts";
import { deferredEvents } from "../ownership/tables.ts";

export class StoredDeferredEvents implements DeferredStore {
  readonly #store: Store;
  readonly #kind: TableCodec<DeferredEvent>;

  constructor(store: Store, kind = deferredEvents) {
    this.#store = store;
    this.#kind = kind;
  }

  *load(): Iterable<DeferredEvent> {
    for (const [, deferred] of this.#store.table(this.#kind).entries()) yield deferred;
  }

  /** Skips rows that cannot be stored, so that they do not fail the whole commit. */
  async write(rows: Parameters<DeferredStore["write"]>[0]): Promise<void> {
    const writes = rows
      .filter(({ key }) => isStorableKey(key))
      .map(({ key, value: deferred }) =>
        deferred === undefined ? remove(this.#kind, key) : put(this.#kind, key, deferred),
      );
    if (writes.length > 0) await this.#store.commit(writes);
  }
}
