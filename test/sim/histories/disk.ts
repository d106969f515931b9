/**
 * The database of one process, on a virtual disk. A commit is readable at once and durable after
 * `FLUSH_MS`. A kill loses the commits in between, except those that `commitNow` has covered.
 */

import type { Clock } from "#lib/clock.ts";
import { type EncodedWrite, encodeWrites } from "#storage/encode.ts";
import {
  StorageError,
  type Store,
  type Table,
  type TableCodec,
  type Write,
} from "#storage/store.ts";
import { MemoryStore } from "#test/support/memory-store.ts";
import type { Platter } from "../world/member-store.ts";

const FLUSH_MS = 2;

export class KillableStore implements Store {
  readonly #live = new MemoryStore();
  readonly #platter: Platter;
  readonly #clock: Clock;
  readonly #onOperation: (name: string) => void;
  #volatile: (readonly EncodedWrite[])[] = [];
  #isKilled = false;
  isFull = (): boolean => false;

  /** `onOperation` is called after each operation has taken effect, and may kill the process. */
  constructor(platter: Platter, clock: Clock, onOperation: (name: string) => void) {
    this.#platter = platter;
    this.#clock = clock;
    this.#onOperation = onOperation;
    const tables = [...platter].map(([name, rows]) => [name, Object.fromEntries(rows)]);
    this.#live.restore(new TextEncoder().encode(JSON.stringify(Object.fromEntries(tables))));
  }

  table<T>(kind: TableCodec<T>): Table<T> {
    return this.#live.table(kind);
  }

  commit(writes: readonly Write[]): Promise<void> {
    if (writes.length === 0) return Promise.resolve();
    if (this.isFull()) return Promise.reject(new StorageError("database or disk is full"));
    const encoded = encodeWrites(writes, () => true);
    const tables = [...new Set(encoded.map(({ table }) => table))].join(", ");
    const { promise, resolve } = Promise.withResolvers<void>();
    void this.#live.commit(writes);
    if (this.#isKilled) return promise;
    this.#volatile.push(encoded);
    this.#clock.after(FLUSH_MS, () => {
      this.#persist(this.#volatile.indexOf(encoded) + 1);
      this.#onOperation(`flush of ${tables}`);
      if (!this.#isKilled) resolve();
    });
    this.#onOperation(`commit to ${tables}`);
    return promise;
  }

  commitNow(): void {
    if (this.#isKilled || this.#volatile.length === 0) return;
    this.#persist(this.#volatile.length);
    this.#onOperation("commitNow");
  }

  /** The code on the stack continues after a kill, so later writes must have no effect. */
  kill(): void {
    this.#isKilled = true;
    this.#volatile = [];
  }

  backup(): Promise<Blob> {
    return this.#live.backup();
  }

  close(): Promise<void> {
    return this.#live.close();
  }

  #persist(commits: number): void {
    for (const { table, key, text } of this.#volatile.splice(0, commits).flat()) {
      const rows = this.#platter.get(table) ?? new Map<string, string>();
      this.#platter.set(table, rows);
      if (text === undefined) rows.delete(key);
      else rows.set(key, text);
    }
  }
}
