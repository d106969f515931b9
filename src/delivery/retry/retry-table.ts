/** Keeps in the store what handlers are owed or reminded of, behind the alert core's port. */

import type { OwedEvent, OwedStore } from "#alert/ports.ts";
import { isStorableKey } from "#storage/encode.ts";
import { type Kind, put, remove, type Store } from "#storage/store.ts";
import { owedEvents } from "../ownership/tables.ts";

export class StoredOwed implements OwedStore {
  readonly #store: Store;
  readonly #kind: Kind<OwedEvent>;

  constructor(store: Store, kind = owedEvents) {
    this.#store = store;
    this.#kind = kind;
  }

  *load(): Iterable<OwedEvent> {
    for (const [, owed] of this.#store.table(this.#kind).entries()) yield owed;
  }

  /** A row that cannot be stored must not take the others with it. */
  async write(rows: Parameters<OwedStore["write"]>[0]): Promise<void> {
    const writes = rows
      .filter(({ key }) => isStorableKey(key))
      .map(({ key, owed }) =>
        owed === undefined ? remove(this.#kind, key) : put(this.#kind, key, owed),
      );
    if (writes.length > 0) await this.#store.commit(writes);
  }
}
