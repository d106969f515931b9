/**
 * An append-only layout for long-lived rows that change often, and are read only at startup.
 *
 * Each transaction appends its writes as packs, and a later write of a key replaces an earlier one.
 * There is no index, on disk or in memory, so every read replays the whole table. Compaction removes
 * the replaced rows, a few packs per transaction.
 */

import {
  COMPACTION_GROWTH,
  COMPACTION_LENGTH_MIN,
  COMPACTION_SPEED,
  PACK_LENGTH_MAX,
  PACK_ROWS_MAX,
} from "../limits.ts";
import {
  decodePackHead,
  encodePack,
  type Layout,
  packValues,
  type Row,
  type Sql,
} from "./layout.ts";

/** Returns the statement that creates the table of packs. */
export function appendedTables(kind: string): readonly string[] {
  return [
    `CREATE TABLE IF NOT EXISTS "${kind}_changes" (id INTEGER PRIMARY KEY, rows TEXT NOT NULL)`,
  ];
}

export class AppendedRows implements Layout {
  readonly #table: string;
  readonly #insert: string;
  readonly #sql: Sql;
  /** The writes of the open transaction. */
  #keys: string[] = [];
  #texts: (string | undefined)[] = [];
  /** The number of writes before the current commit. */
  #begunAt = 0;
  /** The approximate total length of all packs. It is `undefined` until the first flush. */
  #length: number | undefined;
  #compactAt = COMPACTION_LENGTH_MIN;
  #compaction: Iterator<number, void> | undefined;
  /** The length that the running compaction may still read. */
  #budget = 0;

  constructor(kind: string, sql: Sql) {
    this.#table = `${kind}_changes`;
    this.#insert = `INSERT INTO "${this.#table}" (rows) VALUES (?)`;
    this.#sql = sql;
  }

  begin(): void {
    this.#begunAt = this.#keys.length;
  }

  write(key: string, text: string | undefined): void {
    this.#keys.push(key);
    this.#texts.push(text);
  }

  undo(): void {
    this.#keys.length = this.#begunAt;
    this.#texts.length = this.#begunAt;
  }

  reset(): void {
    this.#keys = [];
    this.#texts = [];
    this.#length = undefined;
    this.#compaction = undefined;
  }

  flush(): void {
    if (this.#keys.length === 0) return;
    this.#length ??= this.#number("sum(length(rows))");
    const appended = this.#append(this.#keys, this.#texts);
    this.#keys = [];
    this.#texts = [];
    this.#length += appended;
    if (this.#length >= this.#compactAt) this.#compaction ??= this.#compact();
    if (this.#compaction !== undefined) this.#budget += appended * COMPACTION_SPEED;
    while (this.#compaction !== undefined && this.#budget > 0) {
      const step = this.#compaction.next();
      if (step.done) this.#compaction = undefined;
      this.#budget = step.done ? 0 : this.#budget - step.value;
    }
  }

  get(key: string): string | undefined {
    return this.rows().get(key);
  }

  rows(): ReadonlyMap<string, string> {
    const rows = new Map<string, string>();
    const replay = (keys: readonly string[], texts: readonly (string | undefined)[]): void =>
      keys.forEach((key, at) => {
        const text = texts[at];
        if (text === undefined) rows.delete(key);
        else rows.set(key, text);
      });
    for (const pack of this.#packs(this.#number("max(id)"))) {
      const head = decodePackHead(this.#sql, this.#table, pack);
      replay(head.keys, packValues(pack.value, head));
    }
    replay(this.#keys, this.#texts);
    return rows;
  }

  /** Returns the length of the new packs. */
  #append(keys: readonly string[], texts: readonly (string | undefined)[]): number {
    let [from, length, total] = [0, 0, 0];
    for (let end = 1; end <= keys.length; end++) {
      length += texts[end - 1]?.length ?? 0;
      if (end < keys.length && !isFull(end - from, length)) continue;
      const pack = encodePack(keys.slice(from, end), texts.slice(from, end));
      this.#sql.run(this.#insert, [pack]);
      total += pack.length;
      from = end;
      length = 0;
    }
    return total;
  }

  /**
   * Compacts the packs that exist now, and yields the length of each pack that it reads. It may be
   * abandoned at any step: packs are rewritten oldest first, so a deletion is dropped only after
   * the rows that it hides.
   */
  *#compact(): Generator<number, void> {
    const lastId = this.#number("max(id)");
    const live = yield* this.#findLive(lastId);
    let [position, keptLength] = [0, 0];
    let merged = emptyMerge();
    for (const pack of this.#packs(lastId)) {
      const head = decodePackHead(this.#sql, this.#table, pack);
      merged.firstId ??= pack.key;
      merged.oldLength += pack.value.length;
      packValues(pack.value, head).forEach((text, at) => {
        if (live[position++] === 0) return;
        merged.keys.push(head.keys[at] as string);
        merged.texts.push(text);
      });
      if (pack.key === String(lastId) || isFull(merged.keys.length, merged.oldLength)) {
        keptLength += this.#replace(merged, pack.key);
        merged = emptyMerge();
      }
      yield pack.value.length;
    }
    this.#compactAt = Math.max(COMPACTION_LENGTH_MIN, keptLength * COMPACTION_GROWTH);
  }

  /** Returns a flag for each write in the packs, which is 1 for the current value of a key. */
  *#findLive(lastId: number): Generator<number, Uint8Array> {
    const latest = new Map<string, number>();
    let position = 0;
    for (const pack of this.#packs(lastId)) {
      const { keys, lengths } = decodePackHead(this.#sql, this.#table, pack);
      keys.forEach((key, at) => {
        if (lengths[at] === null) latest.delete(key);
        else latest.set(key, position + at);
      });
      position += keys.length;
      yield pack.value.length;
    }
    const live = new Uint8Array(position);
    for (const at of latest.values()) live[at] = 1;
    return live;
  }

  /** Replaces consecutive packs with one that has their live rows, and returns its length. */
  #replace({ firstId, keys, oldLength, texts }: Merge, lastId: string): number {
    const table = this.#table;
    const pack = keys.length === 0 ? "" : encodePack(keys, texts);
    this.#sql.run(`DELETE FROM "${table}" WHERE id BETWEEN ? AND ?`, [firstId ?? lastId, lastId]);
    if (pack !== "") this.#sql.run(`INSERT INTO "${table}" VALUES (?, ?)`, [lastId, pack]);
    if (this.#length !== undefined) this.#length += pack.length - oldLength;
    return pack.length;
  }

  /** Yields the packs up to `lastId`, oldest first. Each has its ID as the key. */
  *#packs(lastId: number): Generator<Row> {
    const next = `SELECT CAST(id AS TEXT) AS key, rows AS value FROM "${this.#table}"
       WHERE id > ? ORDER BY id LIMIT 1`;
    for (let after = "0"; Number(after) < lastId; ) {
      const [pack] = this.#sql.read(next, [after]);
      if (pack === undefined) return;
      after = pack.key;
      yield pack;
    }
  }

  #number(aggregate: string): number {
    const select = `SELECT '' AS key, CAST(${aggregate} AS TEXT) AS value FROM "${this.#table}"`;
    return Number(this.#sql.read(select, [])[0]?.value ?? 0);
  }
}

/** The live rows of consecutive packs. */
interface Merge {
  firstId: string | undefined;
  oldLength: number;
  readonly keys: string[];
  readonly texts: (string | undefined)[];
}

function emptyMerge(): Merge {
  return { firstId: undefined, oldLength: 0, keys: [], texts: [] };
}

function isFull(rows: number, length: number): boolean {
  return rows >= PACK_ROWS_MAX || length >= PACK_LENGTH_MAX;
}
