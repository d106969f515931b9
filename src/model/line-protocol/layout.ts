/**
 * The field layout of a line: the raw bytes, order and types of its field keys.
 *
 * If a line has the same layout as its series' previous line, the parser allocates no key strings:
 * it compares key bytes and parses values directly into slots. Each layout has one `Shape`. Layouts
 * that differ only in escaping share a shape.
 */

import { type FieldType, internShape, type Shape } from "../shape.ts";
import { DEFER_OTHERS } from "./point-cursor.ts";
import { isExactWord, WORD_BYTES } from "./words.ts";

/** Type codes, most common first. */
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

/** Slot value for a field that is validated but not converted. */
const UNWANTED = -1;
/**
 * Slot value for a field that may be converted lazily, so its string content must be validated too.
 */
export const DEFERRED = -2;

/**
 * The fields to convert and their resulting shape. `slots[i]` is negative for a field that is only
 * validated.
 */
export interface Selection {
  readonly shape: Shape;
  readonly slots: Int8Array | Int32Array;
  /** True if some fields may be converted lazily. */
  readonly leaves: boolean;
}

export class FieldLayout {
  readonly shape: Shape;
  /** The concatenated `key=` bytes of all fields. */
  readonly bytes: Uint8Array;
  /** `ends[i]` is the end offset of field i's key in `bytes`. */
  readonly ends: Int32Array;
  readonly codes: Uint8Array;
  /**
   * The keys as 8-byte words, and each word's offset in its key. A key without words is compared
   * byte by byte.
   */
  readonly words: readonly number[];
  readonly wordOffsets: readonly number[];
  /** `wordEnds[i]` is the end index of field i's words. */
  readonly wordEnds: readonly number[];
  readonly #all: Selection;
  readonly #none: Selection;
  #lastWanted: readonly string[] | undefined;
  #lastSelection: Selection;

  /** `keys` holds the raw bytes of each key including its `=`, in the order of `shape`. */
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
    const { words, places: positions, wordEnds } = wordsOf(this.bytes, this.ends);
    this.words = words;
    this.wordOffsets = positions;
    this.wordEnds = wordEnds;
    this.#all = { shape, slots: Int32Array.from(keys, (_, i) => i), leaves: false };
    const unwanted = new Int32Array(keys.length).fill(UNWANTED);
    this.#none = { shape: internShape([], []), slots: unwanted, leaves: false };
    this.#lastSelection = this.#none;
  }

  /**
   * Selects all fields, none, or those named in `wanted`. The last result is cached by array
   * identity, so callers should reuse the array.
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

/**
 * Splits each key into 8-byte words. The last word may overlap the previous one. A key is skipped
 * if it is too short, or if one of its words fails `isExactWord`.
 */
function wordsOf(
  bytes: Uint8Array,
  ends: Int32Array,
): Readonly<Record<"words" | "places" | "wordEnds", readonly number[]>> {
  const view = new DataView(bytes.buffer);
  const words: number[] = [];
  const positions: number[] = [];
  const wordEnds: number[] = [];
  let start = 0;
  for (const end of ends) {
    const first = words.length;
    const last = end - start - WORD_BYTES;
    let areExact = last >= 0;
    for (let i = 0; areExact && i < end - start; i += WORD_BYTES) {
      const position = Math.min(i, last);
      const word = view.getFloat64(start + position, true);
      areExact = isExactWord(word);
      words.push(word);
      positions.push(position);
    }
    if (!areExact) words.length = positions.length = first;
    wordEnds.push(words.length);
    start = end;
  }
  return { words, places: positions, wordEnds };
}

/** Projects a shape onto the wanted fields, preserving their order. */
export function selectFields(shape: Shape, wanted: readonly string[]): Selection {
  const names: string[] = [];
  const types: FieldType[] = [];
  const other = wanted.includes(DEFER_OTHERS) ? DEFERRED : UNWANTED;
  const slots = Int32Array.from(shape.names, (name, i) => {
    if (!wanted.includes(name)) return other;
    types.push(shape.types[i] as FieldType);
    return names.push(name) - 1;
  });
  return { shape: internShape(names, types), slots, leaves: slots.includes(DEFERRED) };
}
