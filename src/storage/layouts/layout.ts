/**
 * A layout stores many rows of a table in one database row, called a pack. A commit then touches a
 * few adjacent pages instead of one page for each key.
 */

import { Count, decoder, listOf, nullable, Text, tuple } from "#lib/decoder.ts";
import { errorMessage } from "#lib/errors.ts";
import { decodeValue } from "../encode.ts";
import { boundsOf, compareKeys, sortByKey } from "../key-order.ts";
import { PACK_LENGTH_MAX, PACK_ROWS_MAX } from "../limits.ts";
import {
  type RangeOptions,
  StorageError,
  type Table,
  type TableCodec,
  type UnreadableRow,
} from "../store.ts";

export type Row = { readonly key: string; readonly value: string };

/** Access to the open database. SQLite errors propagate. */
export interface Sql {
  run(sql: string, parameters: string[]): void;
  read(sql: string, parameters: string[]): readonly Row[];
  /** If set, a pack that cannot be decoded counts as empty. */
  onUnreadable?: (pack: UnreadableRow) => void;
}

/** A transaction contains several commits. Each is `begin`, any number of `write`, and `apply`. */
export interface Layout {
  begin(): void;
  /** `text` is `undefined` for a deletion. */
  write(key: string, text: string | undefined): void;
  /** If it throws, call `undo`. */
  apply?(): void;
  /** Reverts the in-memory changes since `begin`. The caller rolls back the database. */
  undo(): void;
  /** Writes everything that is buffered. Call it before the transaction commits. */
  flush(): void;
  /** Discards the in-memory state after the transaction was rolled back. */
  reset(): void;
  get(key: string): string | undefined;
  /** Reads all rows, in any order. */
  rows(): Iterable<readonly [key: string, text: string]>;
}

/** The first line of a pack. Lengths are in UTF-16 units, and null marks a deletion. */
export interface PackHead {
  readonly keys: readonly string[];
  readonly lengths: readonly (number | null)[];
}

const readHead = decoder(tuple({ keys: listOf(Text), lengths: listOf(nullable(Count)) }));

/** A pack is a JSON line `[keys, lengths]`, followed by the concatenated values. */
export function encodePack(
  keys: readonly string[],
  texts: readonly (string | undefined)[],
): string {
  const lengths = texts.map((text) => text?.length ?? null);
  return [JSON.stringify([keys, lengths]), "\n", ...texts].join("");
}

export function isFull(rows: number, length: number): boolean {
  return rows >= PACK_ROWS_MAX || length >= PACK_LENGTH_MAX;
}

/** A write whose text is `undefined` is a deletion. */
export type RowWrite = readonly [key: string, text: string | undefined];

/** Encodes the writes in order, as packs of limited size. */
export function* packsOf(writes: Iterable<RowWrite>): Generator<string> {
  let [keys, texts, length]: [string[], (string | undefined)[], number] = [[], [], 0];
  for (const [key, text] of writes) {
    keys.push(key);
    texts.push(text);
    length += text?.length ?? 0;
    if (!isFull(keys.length, length)) continue;
    yield encodePack(keys, texts);
    [keys, texts, length] = [[], [], 0];
  }
  if (keys.length > 0) yield encodePack(keys, texts);
}

/** Takes a pack, or only its first line with the line feed. Throws `StorageError`. */
export function decodePackHead(sql: Sql, table: string, { key, value }: Row): PackHead {
  const line = value.slice(0, value.indexOf("\n"));
  return decodePackPart(sql, table, { key, value: line }, readHead) ?? { keys: [], lengths: [] };
}

/** Decodes JSON that describes the pack with the ID `key`. Throws `StorageError`. */
export function decodePackPart<T>(
  sql: Sql,
  table: string,
  { key, value }: Row,
  read: (json: unknown) => T,
): T | undefined {
  try {
    return decodeValue({ name: table, decode: (text) => read(JSON.parse(text)) }, key, value);
  } catch (error) {
    if (sql.onUnreadable === undefined || !(error instanceof StorageError)) throw error;
    const [row] = sql.read(`SELECT * FROM "${table}" WHERE id = ?`, [key]);
    sql.onUnreadable({ table, key, text: JSON.stringify(row), error: errorMessage(error.cause) });
    return undefined;
  }
}

/** Returns the values of a pack, in the order of its keys. */
export function packValues(pack: string, { lengths }: PackHead): (string | undefined)[] {
  let end = pack.indexOf("\n") + 1;
  return lengths.map((length) => {
    if (length === null) return undefined;
    end += length;
    return pack.slice(end - length, end);
  });
}

/** Packs have no key order, so a range query reads all rows and filters them in memory. */
export function layoutTable<T>(kind: TableCodec<T>, layout: Layout): Table<T> {
  return {
    get(key) {
      const text = layout.get(key);
      return text === undefined ? undefined : decodeValue(kind, key, text);
    },
    has: (key) => layout.get(key) !== undefined,
    entries: (range = {}) =>
      rowsIn(layout, range).map(([key, text]) => [key, decodeValue(kind, key, text)] as const),
    *scan() {
      for (const [key, text] of layout.rows()) yield [key, decodeValue(kind, key, text)];
    },
    keys: (range = {}) => rowsIn(layout, range).map(([key]) => key),
    count: (prefix = "") => rowsIn(layout, { prefix }).length,
  };
}

function rowsIn(layout: Layout, range: RangeOptions): (readonly [string, string])[] {
  const { from, fromInclusive, to } = boundsOf(range);
  const isIn = ([key]: readonly [string, string]): boolean => {
    const low = from === undefined ? 1 : compareKeys(key, from);
    return (
      (low > 0 || (low === 0 && fromInclusive)) && (to === undefined || compareKeys(key, to) < 0)
    );
  };
  const found = sortByKey([...layout.rows()].filter(isIn));
  const { offset = 0, limit = found.length } = range;
  return found.slice(offset, offset + limit);
}
