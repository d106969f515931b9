/**
 * The completion table: for each topic, alert and handler, the newest finished event and the member
 * that finished it.
 *
 * Older events are never sent, so one stamp shows whether an event is done or superseded. The newer
 * stamp wins a merge, so tables converge in any order. Changes have sequence numbers for
 * incremental syncs, and an XOR checksum detects equal tables.
 */

import type { LogEntry } from "#alert/ports.ts";
import { digestOf } from "#cluster/placement/ranking.ts";
import type { MemberId } from "#cluster/ports.ts";
import { COMPLETION_IDS_MAX } from "../limits.ts";
import type { CompletionEntry } from "../protocol/peer-messages.ts";
import { compareStamps, type Stamp } from "../stamp.ts";

export interface Completion {
  readonly stamp: Stamp;
  readonly by: MemberId;
  readonly entry?: LogEntry | undefined;
}

/** All completions of one alert, stored as one row. */
export interface CompletionRow {
  readonly topic: string;
  readonly id: string;
  readonly handlers: Readonly<Record<string, Completion>>;
}

interface Row {
  readonly topic: string;
  readonly id: string;
  readonly handlers: Map<string, Completion>;
  /** Sequence number of the last change. */
  changed: number;
}

export class Completions {
  readonly #takesOlder: boolean;
  readonly #rows = new Map<string, Row>();
  /**
   * Rows in order of change. A row that changes again is appended, and its earlier entry is
   * skipped.
   */
  #log: { readonly row: Row; readonly sequence: number }[] = [];
  #sequence = 0;
  #digest = 0n;
  #evictFrom = 0;

  /** `takesOlder` injects a bug for the simulator's tests. */
  constructor(takesOlder = false) {
    this.#takesOlder = takesOlder;
  }

  get size(): number {
    return this.#rows.size;
  }

  get sequence(): number {
    return this.#sequence;
  }

  get digest(): string {
    return this.#digest.toString(16);
  }

  last(topic: string, id: string, handler: string): Completion | undefined {
    return this.#rows.get(rowKey(topic, id))?.handlers.get(handler);
  }

  /** Returns true if the entry is newer. For equal stamps, the smaller member ID wins. */
  merge(entry: CompletionEntry): boolean {
    const known = this.last(entry.topic, entry.id, entry.handler);
    if (known !== undefined && compareStamps(entry.stamp, known.stamp) === 0) {
      // Older releases forward a completion without its log entry.
      const by = entry.by < known.by ? entry.by : known.by;
      const logEntry = known.entry ?? entry.entry;
      if (by === known.by && logEntry === known.entry) return false;
      this.replace({ ...entry, by, entry: logEntry });
      return true;
    }
    const isOlder = known !== undefined && compareStamps(entry.stamp, known.stamp) < 0;
    if (isOlder && !this.#takesOlder) return false;
    this.replace(entry);
    return true;
  }

  /** Stores the entry unconditionally. On a standalone member, timestamps may run backwards. */
  replace(entry: CompletionEntry): void {
    const key = rowKey(entry.topic, entry.id);
    let row = this.#rows.get(key);
    const known = row?.handlers.get(entry.handler);
    if (row === undefined) {
      row = { topic: entry.topic, id: entry.id, handlers: new Map(), changed: 0 };
      this.#rows.set(key, row);
    }
    if (known !== undefined) this.#digest ^= hashOf(row, entry.handler, known);
    const { stamp, by } = entry;
    const completion =
      entry.entry === undefined ? { stamp, by } : { stamp, by, entry: entry.entry };
    row.handlers.set(entry.handler, completion);
    this.#digest ^= hashOf(row, entry.handler, completion);
    row.changed = ++this.#sequence;
    this.#log.push({ row, sequence: row.changed });
    this.#compact();
  }

  row(topic: string, id: string): CompletionRow | undefined {
    const row = this.#rows.get(rowKey(topic, id));
    if (row === undefined) return undefined;
    return { topic, id, handlers: Object.fromEntries(row.handlers) };
  }

  /** Drops all rows of a topic; returns their IDs. */
  forget(topic: string): readonly string[] {
    const ids: string[] = [];
    for (const row of this.#rows.values()) if (row.topic === topic) ids.push(row.id);
    for (const id of ids) this.#delete(topic, id);
    return ids;
  }

  /**
   * Removes and returns the least recently changed row, or `undefined` if the table is within its
   * limit.
   */
  evict(): CompletionRow | undefined {
    if (this.#rows.size <= COMPLETION_IDS_MAX) return undefined;
    for (;;) {
      const oldest = this.#log[this.#evictFrom];
      if (oldest === undefined) return undefined;
      this.#evictFrom++;
      if (!this.#isCurrent(oldest)) continue;
      const { topic, id } = oldest.row;
      const removed = this.row(topic, id);
      this.#delete(topic, id);
      return removed;
    }
  }

  /**
   * Returns up to `max` rows changed between `since` and `before`, newest first. A `before` of 0
   * means no upper bound. `next` is the cursor, or 0 on the last page.
   */
  page(options: {
    readonly since: number;
    readonly before: number;
    readonly max: number;
    readonly wanted: (row: { readonly topic: string }) => boolean;
  }): { readonly entries: readonly CompletionEntry[]; readonly next: number } {
    const entries: CompletionEntry[] = [];
    let rows = 0;
    for (let i = this.#log.length - 1; i >= this.#evictFrom; i--) {
      const item = this.#log[i];
      if (item === undefined || item.sequence <= options.since) break;
      if (options.before !== 0 && item.sequence >= options.before) continue;
      if (!this.#isCurrent(item) || !options.wanted(item.row)) continue;
      if (rows === options.max) return { entries, next: item.sequence + 1 };
      rows++;
      const { topic, id, handlers } = item.row;
      for (const [handler, one] of handlers) entries.push({ topic, id, handler, ...one });
    }
    return { entries, next: 0 };
  }

  #delete(topic: string, id: string): void {
    const row = this.#rows.get(rowKey(topic, id));
    if (row === undefined) return;
    for (const [handler, completion] of row.handlers) {
      this.#digest ^= hashOf(row, handler, completion);
    }
    row.changed = 0;
    this.#rows.delete(rowKey(topic, id));
  }

  #isCurrent(item: { readonly row: Row; readonly sequence: number }): boolean {
    return item.row.changed === item.sequence;
  }

  #compact(): void {
    if (this.#log.length < 1024 || this.#log.length < 4 * this.#rows.size) return;
    this.#log = this.#log.filter((item) => this.#isCurrent(item));
    this.#evictFrom = 0;
  }
}

/** Key of a row in memory and in the store. */
export function rowKey(topic: string, id: string): string {
  return JSON.stringify([topic, id]);
}

function hashOf(row: Row, handler: string, { stamp, by }: Completion): bigint {
  const { ms, ns, level } = stamp;
  return digestOf(row.topic, row.id, handler, `${ms}.${ns}.${level}`, by);
}
