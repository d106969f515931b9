/**
 * The layout of a line's fields: the raw bytes of their keys, their order and types.
 *
 * A line with the layout of its series' last line needs no strings: the reader compares key bytes and
 * parses values straight into slots. A layout belongs to one `Shape`; several layouts (different escapes)
 * may share one.
 */

import { type FieldType, internShape, type Shape } from "../shape.ts";
import { OTHERS_LATER } from "./point-cursor.ts";
import { isExactWord, WORD_BYTES } from "./words.ts";

/** Type codes in the order of how often they are met. */
export const FLOAT = 0;
export const INT = 1;
export const STRING = 2;
export const BOOLEAN = 3;
export const UINT = 4;

const CODES: Readonly<Record<string, number>> = {
  float: FLOAT,
  int: INT,
  string: STRING,
  boolean: BOOLEAN,
  uint: UINT,
};

/** The slot of a field that nobody wants. */
const UNWANTED = -1;
/** The slot of a field that may be converted later, so that even its text must be good. */
export const LATER = -2;

/** The fields to convert, and the shape they make. `slots[i]` is below 0 for a field that is only checked. */
export interface Selection {
  readonly shape: Shape;
  readonly slots: Int8Array | Int32Array;
  /** True when some fields may be converted later. */
  readonly leaves: boolean;
}

export class FieldLayout {
  readonly shape: Shape;
  /** Bytes of `key=` of all fields, one after the other. */
  readonly bytes: Uint8Array;
  /** `ends[i]` is where field i's key ends in `keys`. */
  readonly ends: Int32Array;
  readonly codes: Uint8Array;
  /** The same keys as words, and the place of each word in its key. A key without words is compared byte by byte. */
  readonly words: readonly number[];
  readonly wordPlaces: readonly number[];
  /** `wordEnds[i]` is where the words of field i end. */
  readonly wordEnds: readonly number[];
  readonly #all: Selection;
  readonly #none: Selection;
  #lastWanted: readonly string[] | undefined;
  #lastSelection: Selection;

  /** `keys` are the raw bytes of each key with its `=`; names in `shape` are in the same order. */
  constructor(shape: Shape, keys: readonly Uint8Array[]) {
    this.shape = shape;
    this.bytes = new Uint8Array(keys.reduce((sum, key) => sum + key.length, 0));
    this.ends = new Int32Array(keys.length);
    this.codes = Uint8Array.from(shape.types, (type) => CODES[type] ?? FLOAT);
    let at = 0;
    keys.forEach((key, i) => {
      this.bytes.set(key, at);
      at += key.length;
      this.ends[i] = at;
    });
    const { words, places, wordEnds } = wordsOf(this.bytes, this.ends);
    this.words = words;
    this.wordPlaces = places;
    this.wordEnds = wordEnds;
    this.#all = { shape, slots: Int32Array.from(keys, (_, i) => i), leaves: false };
    const unwanted = new Int32Array(keys.length).fill(UNWANTED);
    this.#none = { shape: internShape([], []), slots: unwanted, leaves: false };
    this.#lastSelection = this.#none;
  }

  /**
   * Chooses the fields to convert: all, none, or those that `wanted` names (in line order). The last list is remembered by
   * identity, so callers pass the same array while its names stay the same.
   */
  select(wanted: boolean | readonly string[]): Selection {
    if (wanted === true) return this.#all;
    if (wanted === false) return this.#none;
    if (wanted === this.#lastWanted) return this.#lastSelection;
    this.#lastSelection = selectFields(this.shape, wanted);
    this.#lastWanted = wanted;
    return this.#lastSelection;
  }

  /** True when this layout has exactly these keys and types. */
  matches(shape: Shape, keys: readonly Uint8Array[]): boolean {
    if (shape !== this.shape || keys.length !== this.ends.length) return false;
    let at = 0;
    return keys.every((key, i) => {
      const same =
        at + key.length === this.ends[i] && key.every((byte, j) => byte === this.bytes[at + j]);
      at += key.length;
      return same;
    });
  }
}

/** Words that cover each key, the last one overlapping. A key has none when it is too short, or one of them is not exact. */
function wordsOf(
  bytes: Uint8Array,
  ends: Int32Array,
): Readonly<Record<"words" | "places" | "wordEnds", readonly number[]>> {
  const view = new DataView(bytes.buffer);
  const words: number[] = [];
  const places: number[] = [];
  const wordEnds: number[] = [];
  let start = 0;
  for (const end of ends) {
    const first = words.length;
    const last = end - start - WORD_BYTES;
    let areExact = last >= 0;
    for (let i = 0; areExact && i < end - start; i += WORD_BYTES) {
      const place = Math.min(i, last);
      const word = view.getFloat64(start + place, true);
      areExact = isExactWord(word);
      words.push(word);
      places.push(place);
    }
    if (!areExact) words.length = places.length = first;
    wordEnds.push(words.length);
    start = end;
  }
  return { words, places, wordEnds };
}

/** The part of a shape that is wanted, in the shape's order. */
export function selectFields(shape: Shape, wanted: readonly string[]): Selection {
  const names: string[] = [];
  const types: FieldType[] = [];
  const other = wanted.includes(OTHERS_LATER) ? LATER : UNWANTED;
  const slots = Int32Array.from(shape.names, (name, i) => {
    if (!wanted.includes(name)) return other;
    types.push(shape.types[i] as FieldType);
    return names.push(name) - 1;
  });
  return { shape: internShape(names, types), slots, leaves: slots.includes(LATER) };
}
