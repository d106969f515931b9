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
interface Projection {
  readonly shape: Shape;
  readonly slots: Int8Array | Int32Array;
  /** True if some fields may be converted lazily. */
  readonly leaves: boolean;
}

export interface Selection extends Projection {
  readonly first: FieldStep | undefined;
}

/** How to parse one field. A linked list of these is faster than parallel arrays with bounds checks. */
interface FieldStep {
  /** The key, including its `=`, is `size` bytes at `keyAt` in `keys`. */
  readonly keys: DataView;
  readonly keyAt: number;
  readonly size: number;
  /**
   * The key as three overlapping words, at 0, `tailAt >> 1` and `tailAt`. That offset is negative if
   * the key is too short or too long, or if a word fails `isExactWord`.
   */
  readonly head: number;
  readonly middle: number;
  readonly tail: number;
  readonly tailAt: number;
  readonly code: number;
  readonly slot: number;
  readonly next: FieldStep | undefined;
}

export class FieldLayout {
  readonly shape: Shape;
  /** The concatenated `key=` bytes of all fields. */
  readonly bytes: Uint8Array;
  /** `ends[i]` is the end offset of field i's key in `bytes`. */
  readonly ends: Int32Array;
  #all: Selection | undefined;
  #none: Selection | undefined;
  #lastWanted: readonly string[] | undefined;
  #lastSelection: Selection | undefined;

  /** `keys` holds the raw bytes of each key including its `=`, in the order of `shape`. */
  constructor(shape: Shape, keys: readonly Uint8Array[]) {
    this.shape = shape;
    this.bytes = new Uint8Array(keys.reduce((sum, key) => sum + key.length, 0));
    this.ends = new Int32Array(keys.length);
    let at = 0;
    keys.forEach((key, i) => {
      this.bytes.set(key, at);
      at += key.length;
      this.ends[i] = at;
    });
  }

  /**
   * Selects all fields, none, or those named in `wanted`. The last result is cached by array
   * identity, so callers should reuse the array.
   */
  select(wanted: boolean | readonly string[]): Selection {
    const last = wanted === this.#lastWanted ? this.#lastSelection : undefined;
    const known = wanted === true ? this.#all : wanted === false ? this.#none : last;
    return known ?? this.#newSelection(wanted);
  }

  #newSelection(wanted: boolean | readonly string[]): Selection {
    const { shape, slots, leaves } =
      wanted === true ? allFields(this.shape) : selectFields(this.shape, wanted || []);
    const selection = { shape, slots, leaves, first: this.#stepsFor(slots) };
    if (wanted === true) this.#all = selection;
    else if (wanted === false) this.#none = selection;
    else {
      this.#lastWanted = wanted;
      this.#lastSelection = selection;
    }
    return selection;
  }

  #stepsFor(slots: Projection["slots"]): FieldStep | undefined {
    const keys = new DataView(this.bytes.buffer);
    return this.shape.types.reduceRight<FieldStep | undefined>((next, type, i) => {
      const keyAt = this.ends[i - 1] ?? 0;
      const size = (this.ends[i] as number) - keyAt;
      const last = size - WORD_BYTES;
      const fits = last >= 0 && last <= 2 * WORD_BYTES;
      const word = (at: number): number => (fits ? keys.getFloat64(keyAt + at, true) : Number.NaN);
      const [head, middle, tail] = [word(0), word(last >> 1), word(last)];
      const tailAt = isExactWord(head) && isExactWord(middle) && isExactWord(tail) ? last : -1;
      const code = CODES[type] ?? FLOAT;
      const slot = slots[i] as number;
      return { keys, keyAt, size, head, middle, tail, tailAt, code, slot, next };
    }, undefined);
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

function allFields(shape: Shape): Projection {
  return { shape, slots: Int32Array.from(shape.names, (_, i) => i), leaves: false };
}

/** Projects a shape onto the wanted fields, preserving their order. */
export function selectFields(shape: Shape, wanted: readonly string[]): Projection {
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
