/**
 * A series: database, retention policy, measurement and tag set, interned and shared by its points.
 *
 * Parsed tags are kept once per series instead of once per point. `slots` lets a node remember what it
 * computed from the tags alone (its group, the answer of a tag-only filter) without a map look-up per
 * point: a node takes a slot number with `takeSlot` when it starts and gives it back when it stops. A slot
 * may hold a leftover of an earlier owner, so what is stored must name its owner and be checked.
 */

import { TAG_VALUES_MAX, TAGS_COUNTED_MAX } from "./limits.ts";

/** Data that the series of one measurement share. */
export interface SeriesHome {
  /** Like `Series.slots`, for what depends on the measurement alone. */
  readonly slots: unknown[];
}

/** Places between two values that are filled. */
const GAP_FILLED_MAX = 1_024;

/** Many series, those of groups for example, never keep anything. */
const NO_SLOTS: readonly unknown[] = [];

export class Series {
  readonly db: string;
  readonly rp: string;
  readonly name: string;
  /** Tag keys in ascending byte order. Line protocol has no empty values; groups and nodes make them. */
  readonly tagKeys: readonly string[];
  readonly tagValues: readonly string[];
  /** The measurement of the series, which all its series share as one object. Absent for series that are not interned. */
  readonly home: SeriesHome | undefined;
  /** Number in `home`, counted from 0: with it, what is known of each of its series fits in a list. */
  readonly place: number;
  /** Per-node caches, see above. Written by `keep`. */
  slots: readonly unknown[] = NO_SLOTS;
  /** The part of a divided source that its last point came from; 0 = none. */
  part = 0;

  constructor(
    db: string,
    rp: string,
    name: string,
    tagKeys: readonly string[],
    tagValues: readonly string[],
    home?: SeriesHome,
    place = -1,
  ) {
    this.db = db;
    this.rp = rp;
    this.name = name;
    this.tagKeys = tagKeys;
    this.tagValues = tagValues;
    this.home = home;
    this.place = place;
  }

  /** Puts a value into a slot. */
  keep(slot: number, value: unknown): void {
    if (this.slots === NO_SLOTS) this.slots = [];
    const slots = this.slots as unknown[];
    // Lists without gaps are the fastest, but of a hundred thousand holders a series may meet ten.
    if (slot - slots.length < GAP_FILLED_MAX) while (slots.length < slot) slots.push(undefined);
    slots[slot] = value;
  }

  /** The value of a tag, or `undefined`. Linear: tag sets are small. */
  tag(key: string): string | undefined {
    const at = this.tagKeys.indexOf(key);
    return at < 0 ? undefined : this.tagValues[at];
  }

  /** The tags as a plain object in key order. For templates and results, not for hot paths. */
  tags(): Record<string, string> {
    const out: Record<string, string> = {};
    const { tagKeys, tagValues } = this;
    for (let i = 0; i < tagKeys.length; i++) out[tagKeys[i] as string] = tagValues[i] as string;
    return out;
  }
}

/** A series from an unsorted tag map. Not interned. */
export function makeSeries(
  db: string,
  rp: string,
  name: string,
  tags: Readonly<Record<string, string>>,
): Series {
  const keys = Object.keys(tags).sort();
  return new Series(
    db,
    rp,
    name,
    keys,
    keys.map((key) => tags[key] as string),
  );
}

const freeSlots: number[] = [];
let nextSlot = 0;

/** Reserves a number for `Series.slots`, unique among current holders. */
export function takeSlot(): number {
  return freeSlots.pop() ?? nextSlot++;
}

/** Gives a slot number back. Values stored under it may still be found by the next holder. */
export function releaseSlot(slot: number): void {
  freeSlots.push(slot);
}

/** Counts the values of each tag of a measurement: the tag with the most values distinguishes its senders. */
export class TagValues {
  readonly #values = new Map<string, Set<string>>();

  /** The tags of a series that has not been there before. */
  add(keys: readonly string[], values: readonly string[]): void {
    for (let i = 0; i < keys.length; i++) {
      const key = keys[i] as string;
      let known = this.#values.get(key);
      if (known === undefined) {
        if (this.#values.size >= TAGS_COUNTED_MAX) continue;
        known = new Set();
        this.#values.set(key, known);
      }
      if (known.size < TAG_VALUES_MAX) known.add(values[i] as string);
    }
  }

  /** At most `TAG_VALUES_MAX`. */
  count(key: string): number {
    return this.#values.get(key)?.size ?? 0;
  }
}

/** Are these the same tag keys, or the same tag values, in the same order? */
export function sameTexts(a: readonly string[], b: readonly string[]): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}
