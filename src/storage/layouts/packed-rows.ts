/**
 * Storage for short-lived rows that are written in bursts, such as pending alerts. The rows of one
 * commit are stored together as one database row, called a pack. Deletions are recorded in a side
 * table until the pack is empty.
 *
 * This touches far fewer pages than individual rows. An in-memory index maps keys to packs,
 * deletions are written once per flush, and sparse packs are compacted.
 */

import { Count, decoder, listOf } from "#lib/decoder.ts";
import { DEAD_LENGTH_MAX, PACK_LENGTH_MAX, PACK_ROWS_MAX, REPACK_LENGTH_MAX } from "../limits.ts";
import {
  decodePackHead,
  decodePackPart,
  encodePack,
  type Layout,
  packValues,
  type Sql,
} from "./layout.ts";

const decodeIndexes = decoder(listOf(Count));

interface Pack {
  readonly id: number;
  readonly keys: readonly string[];
  /** Length of each value, in UTF-16 units. */
  readonly lengths: readonly number[];
  readonly length: number;
  /** Indexes of the deleted rows. */
  readonly gone: Set<number>;
  /** Total length of the remaining rows. */
  live: number;
  /** True if the pack has a row in the deletions table. */
  noted: boolean;
}

interface RowLocation {
  readonly pack: Pack;
  readonly at: number;
}

/** An undo log entry for an in-memory change made by the current commit. */
type Step =
  | { readonly kind: "packed"; readonly pack: Pack }
  | { readonly kind: "gone"; readonly key: string; readonly location: RowLocation };

/** Returns the statements that create the pack and deletion tables. */
export function packTables(kind: string): readonly string[] {
  return [
    `CREATE TABLE IF NOT EXISTS "${kind}_packs" (id INTEGER PRIMARY KEY, rows TEXT NOT NULL)`,
    `CREATE TABLE IF NOT EXISTS "${kind}_gone" (id INTEGER PRIMARY KEY, places TEXT NOT NULL)`,
  ];
}

export class PackedRows implements Layout {
  readonly #kind: string;
  readonly #sql: Sql;
  readonly #putDeletions: string;
  #loaded = false;
  readonly #packs = new Map<number, Pack>();
  readonly #locations = new Map<string, RowLocation>();
  /** Packs with deletions that are not written yet. */
  readonly #dirty = new Set<Pack>();
  #puts = new Map<string, string>();
  #steps: Step[] = [];
  #nextId = 1;
  #length = 0;
  #live = 0;

  constructor(kind: string, sql: Sql) {
    this.#kind = kind;
    this.#sql = sql;
    this.#putDeletions = `INSERT OR REPLACE INTO "${kind}_gone" (id, places) VALUES (?, ?)`;
  }

  write(key: string, text: string | undefined): void {
    this.#load();
    if (text !== undefined) {
      this.#puts.set(key, text);
      return;
    }
    this.#puts.delete(key);
    this.#remove(key);
  }

  apply(): void {
    if (this.#puts.size === 0) return;
    this.#pack(this.#puts);
    this.#puts = new Map();
  }

  begin(): void {
    this.#steps = [];
  }

  undo(): void {
    this.#puts = new Map();
    for (const step of this.#steps.reverse()) this.#undo(step);
    this.#steps = [];
  }

  reset(): void {
    this.#loaded = false;
    this.#dirty.clear();
    this.#puts = new Map();
    this.#steps = [];
  }

  flush(): void {
    if (this.#dirty.size === 0) return;
    this.#repack();
    for (const pack of this.#dirty) this.#note(pack);
    this.#dirty.clear();
    this.#steps = [];
  }

  get(key: string): string | undefined {
    this.#load();
    const location = this.#locations.get(key);
    return location === undefined ? undefined : this.#rowsOf(location.pack).get(key);
  }

  *rows(): Iterable<readonly [key: string, text: string]> {
    this.#load();
    for (const pack of this.#packs.values()) yield* this.#rowsOf(pack);
  }

  #remove(key: string): void {
    const location = this.#locations.get(key);
    if (location !== undefined) this.#takeOut(key, location);
  }

  #takeOut(key: string, location: RowLocation): void {
    const { pack, at } = location;
    const length = pack.lengths[at] ?? 0;
    this.#locations.delete(key);
    pack.gone.add(at);
    pack.live -= length;
    this.#live -= length;
    this.#dirty.add(pack);
    this.#steps.push({ kind: "gone", key, location });
  }

  #undo(step: Step): void {
    if (step.kind === "packed") this.#forget(step.pack);
    else {
      const { pack, at } = step.location;
      const length = pack.lengths[at] ?? 0;
      this.#locations.set(step.key, step.location);
      pack.gone.delete(at);
      pack.live += length;
      this.#live += length;
    }
  }

  #pack(rows: ReadonlyMap<string, string>): void {
    let keys: string[] = [];
    let texts: string[] = [];
    let length = 0;
    rows.forEach((text, key) => {
      const isFull = keys.length >= PACK_ROWS_MAX || length + text.length > PACK_LENGTH_MAX;
      if (isFull && keys.length > 0) {
        this.#store(keys, texts);
        [keys, texts, length] = [[], [], 0];
      }
      keys.push(key);
      texts.push(text);
      length += text.length;
    });
    this.#store(keys, texts);
  }

  #store(keys: readonly string[], texts: readonly string[]): void {
    const lengths = texts.map((text) => text.length);
    const id = this.#nextId++;
    this.#sql.run(`INSERT INTO "${this.#kind}_packs" (id, rows) VALUES (?, ?)`, [
      String(id),
      encodePack(keys, texts),
    ]);
    for (const key of keys) this.#remove(key);
    this.#steps.push({ kind: "packed", pack: this.#add(id, keys, lengths, []) });
  }

  #add(
    id: number,
    keys: readonly string[],
    lengths: readonly number[],
    locations: readonly number[],
  ): Pack {
    const length = lengths.reduce((sum, one) => sum + one, 0);
    const gone = new Set(locations);
    const pack: Pack = { id, keys, lengths, length, gone, live: 0, noted: locations.length > 0 };
    keys.forEach((key, at) => {
      if (gone.has(at)) return;
      this.#locations.set(key, { pack, at });
      pack.live += lengths[at] ?? 0;
    });
    this.#packs.set(id, pack);
    this.#length += length;
    this.#live += pack.live;
    return pack;
  }

  #forget(pack: Pack): void {
    this.#packs.delete(pack.id);
    this.#dirty.delete(pack);
    this.#length -= pack.length;
    this.#live -= pack.live;
    for (const key of pack.keys) {
      if (this.#locations.get(key)?.pack === pack) this.#locations.delete(key);
    }
  }

  #note(pack: Pack): void {
    const id = String(pack.id);
    if (pack.gone.size >= pack.keys.length) {
      this.#sql.run(`DELETE FROM "${this.#kind}_packs" WHERE id = ?`, [id]);
      if (pack.noted) this.#sql.run(`DELETE FROM "${this.#kind}_gone" WHERE id = ?`, [id]);
      this.#packs.delete(pack.id);
      this.#length -= pack.length;
      return;
    }
    const locations = JSON.stringify([...pack.gone]);
    this.#sql.run(this.#putDeletions, [id, locations]);
    pack.noted = true;
  }

  /** Compacts a few packs per flush while deleted rows outweigh live ones. */
  #repack(): void {
    let moved = 0;
    for (const pack of this.#packs.values()) {
      const dead = this.#length - this.#live;
      if (dead <= DEAD_LENGTH_MAX || dead <= this.#live || moved > REPACK_LENGTH_MAX) return;
      if (pack.gone.size === 0 || pack.live === 0) continue;
      moved += pack.live;
      this.#pack(this.#rowsOf(pack));
    }
  }

  /** Reads the live rows of a pack. */
  #rowsOf(pack: Pack): ReadonlyMap<string, string> {
    const find = `SELECT '' AS key, rows AS value FROM "${this.#kind}_packs" WHERE id = ?`;
    const text = this.#sql.read(find, [String(pack.id)])[0]?.value ?? "";
    const rows = new Map<string, string>();
    packValues(text, pack).forEach((value = "", at) => {
      if (!pack.gone.has(at)) rows.set(pack.keys[at] as string, value);
    });
    return rows;
  }

  #load(): void {
    if (this.#loaded) return;
    const name = this.#kind;
    this.#packs.clear();
    this.#locations.clear();
    this.#dirty.clear();
    [this.#length, this.#live] = [0, 0];
    const gone = new Map(
      this.#sql
        .read(`SELECT CAST(id AS TEXT) AS key, places AS value FROM "${name}_gone"`, [])
        .map((row) => [row.key, decodePackPart(this.#sql, `${name}_gone`, row, decodeIndexes)]),
    );
    const heads = `SELECT CAST(id AS TEXT) AS key, substr(rows, 1, instr(rows, char(10))) AS value
       FROM "${name}_packs" ORDER BY id`;
    for (const { key, value } of this.#sql.read(heads, [])) {
      const { keys, lengths } = decodePackHead(this.#sql, `${name}_packs`, { key, value });
      const pack = this.#add(Number(key), keys, lengths.map(Number), gone.get(key) ?? []);
      // The next flush deletes a pack that cannot be decoded.
      if (keys.length === 0) this.#dirty.add(pack);
      pack.noted ||= gone.has(key);
      this.#nextId = Number(key) + 1;
    }
    this.#loaded = true;
  }
}
