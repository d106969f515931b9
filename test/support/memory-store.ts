/**
 * An in-memory store for tests and the simulator.
 *
 * Values are stored encoded, as on disk, so they cannot be mutated by reference and lose whatever
 * the encoding loses. Commits resolve on the next microtask.
 */

import { decodeValue, encodeWrites } from "#storage/encode.ts";
import { boundsOf, compareKeys } from "#storage/key-order.ts";
import {
  type AnyTableCodec,
  type RangeOptions,
  StorageError,
  type Store,
  type Table,
  type TableCodec,
  type Write,
} from "#storage/store.ts";

export class MemoryStore implements Store {
  readonly #tables = new Map<string, SortedText>();
  #closed = false;

  /** If `kinds` is given, other tables are rejected. */
  constructor(kinds?: readonly AnyTableCodec[]) {
    this.#known = kinds === undefined ? undefined : new Set(kinds.map((kind) => kind.name));
  }

  readonly #known: ReadonlySet<string> | undefined;

  table<T>(kind: TableCodec<T>): Table<T> {
    if (!this.#isKnown(kind.name)) throw new StorageError(`unknown kind ${kind.name}`);
    return tableOver(kind, this.#text(kind.name));
  }

  async commit(writes: readonly Write[]): Promise<void> {
    if (this.#closed) throw new StorageError("the store is closed");
    for (const write of encodeWrites(writes, (table) => this.#isKnown(table)))
      this.#text(write.table).set(write.key, write.text);
  }

  /** Returns the content as JSON, `{table: {key: encoded value}}`, which `restore` reads. */
  async backup(): Promise<Blob> {
    const tables: Record<string, Record<string, string>> = {};
    for (const [name, text] of this.#tables) tables[name] = Object.fromEntries(text.all());
    return new Blob([JSON.stringify(tables)]);
  }

  /** Adds the content of a backup made by `backup`. */
  restore(bytes: Uint8Array): void {
    const tables: Record<string, Record<string, string>> = JSON.parse(
      new TextDecoder().decode(bytes),
    );
    for (const [name, values] of Object.entries(tables))
      for (const [key, text] of Object.entries(values)) this.#text(name).set(key, text);
  }

  async close(): Promise<void> {
    this.#closed = true;
  }

  #isKnown(table: string): boolean {
    return this.#known === undefined || this.#known.has(table);
  }

  #text(name: string): SortedText {
    let text = this.#tables.get(name);
    if (text === undefined) {
      text = new SortedText();
      this.#tables.set(name, text);
    }
    return text;
  }
}

function tableOver<T>(kind: TableCodec<T>, text: SortedText): Table<T> {
  return {
    get(key) {
      const found = text.get(key);
      return found === undefined ? undefined : decodeValue(kind, key, found);
    },
    has: (key) => text.get(key) !== undefined,
    entries: (range = {}) =>
      text.range(range).map(([key, value]) => [key, decodeValue(kind, key, value)] as const),
    keys: (range = {}) => text.range(range).map(([key]) => key),
    count: (prefix = "") => text.range({ prefix }).length,
  };
}

/** A string map that keeps its keys sorted in byte order. */
class SortedText {
  readonly #values = new Map<string, string>();
  readonly #keys: string[] = [];

  get(key: string): string | undefined {
    return this.#values.get(key);
  }

  set(key: string, text: string | undefined): void {
    if (text === undefined) {
      if (this.#values.delete(key)) this.#keys.splice(this.#lowerBound(key), 1);
      return;
    }
    if (!this.#values.has(key)) this.#keys.splice(this.#lowerBound(key), 0, key);
    this.#values.set(key, text);
  }

  range(range: RangeOptions): (readonly [string, string])[] {
    const bounds = boundsOf(range);
    let first = bounds.from === undefined ? 0 : this.#lowerBound(bounds.from);
    if (!bounds.fromInclusive && this.#keys[first] === bounds.from) first++;
    const end = bounds.to === undefined ? this.#keys.length : this.#lowerBound(bounds.to);
    const { limit = Number.POSITIVE_INFINITY, offset = 0 } = range;
    const keys = this.#keys.slice(first + offset, Math.min(end, first + offset + limit));
    return keys.map((key) => [key, this.#values.get(key) ?? ""] as const);
  }

  all(): readonly (readonly [string, string])[] {
    return this.range({});
  }

  #lowerBound(key: string): number {
    let low = 0;
    let high = this.#keys.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareKeys(this.#keys[middle] ?? "", key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
