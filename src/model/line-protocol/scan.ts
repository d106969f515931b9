/**
 * Scanners for the fast line protocol parser.
 *
 * Each returns its end offset, or `UNKNOWN` for any unusual input, which then goes to the full
 * parser. A scanner must never accept input that the full parser rejects. Digit scans have no
 * bounds checks, so the caller must guarantee a trailing newline.
 */

import { fromBigInt, INT64_MAX, INT64_MIN } from "#lib/int64.ts";
import type { FieldValue } from "../shape.ts";
import { ascii, isDigit, NO_VALUES, UNKNOWN, utf8 } from "./bytes.ts";
import { checkFloat, readFloat } from "./float.ts";
import { BOOLEAN, DEFERRED, FLOAT, INT, type Selection, STRING } from "./layout.ts";
import { toUnsigned } from "./line.ts";
import { digitsBefore, nonDigits, sameBytes, WORD_BYTES } from "./words.ts";

const NEWLINE = 10;
const RETURN = 13;
const SPACE = 32;
const QUOTE = 34;
const COMMA = 44;
const MINUS = 45;
const ZERO = 48;
const BACKSLASH = 92;
const LOWER_I = 105;
const LOWER_U = 117;
const MAX = Number.MAX_SAFE_INTEGER;
/** A number with up to this many digits always fits in int64. */
const INT_DIGITS_SAFE = 18;

/** Returns the offset of the first unescaped space, or `UNKNOWN` if the line ends first. */
export function scanKey(body: Uint8Array, at: number, end: number): number {
  for (let i = at; i < end; i++) {
    const byte = body[i] as number;
    if (byte > SPACE) continue;
    if (byte === SPACE && i > at && body[i - 1] !== BACKSLASH) return i;
    if (byte === NEWLINE && body[i - 1] !== BACKSLASH) return UNKNOWN;
  }
  return UNKNOWN;
}

/**
 * Parses fields that match the selection's layout into `values`, and returns their end offset or
 * `UNKNOWN`. Unselected fields are only validated.
 */
export function readFields(
  body: Uint8Array,
  view: DataView,
  at: number,
  end: number,
  selection: Selection,
  values: FieldValue[],
): number {
  let i = at;
  for (let field = selection.first; field !== undefined; field = field.next) {
    const { size, slot, tailAt } = field;
    if (i + size >= end) return UNKNOWN;
    if (tailAt >= 0) {
      if (view.getFloat64(i, true) !== field.head) return UNKNOWN;
      if (view.getFloat64((i + (tailAt >> 1)) | 0, true) !== field.middle) return UNKNOWN;
      if (view.getFloat64((i + tailAt) | 0, true) !== field.tail) return UNKNOWN;
    } else if (size >= 4 && size < WORD_BYTES) {
      // Such keys are common, and calling `sameBytes` for them slows down the whole loop.
      const { keys, keyAt } = field;
      if (view.getInt32(i, true) !== keys.getInt32(keyAt, true)) return UNKNOWN;
      if (view.getInt32(i + size - 4, true) !== keys.getInt32(keyAt + size - 4, true))
        return UNKNOWN;
    } else if (!sameBytes(field.keys, field.keyAt, view, i, size)) return UNKNOWN;
    i += size;
    switch (field.code) {
      case FLOAT:
        i = slot < 0 ? checkFloat(body, view, i, end) : readFloat(body, i, values, slot);
        break;
      case INT:
        i = slot < 0 ? checkInt(body, view, i, end) : readInt(body, i, values, slot);
        break;
      case STRING:
        i = readString(body, i, end, values, slot);
        break;
      case BOOLEAN:
        i = readBoolean(body, i, values, slot);
        break;
      default:
        i = readUint(body, i, values, slot);
    }
    if (i === UNKNOWN) return UNKNOWN;
    const byte = body[i];
    if (field.next === undefined)
      return byte === SPACE || byte === NEWLINE || byte === RETURN ? i : UNKNOWN;
    if (byte !== COMMA) return UNKNOWN;
    i += 1;
  }
  return UNKNOWN;
}

/** Validates an integer without converting it. */
function checkInt(body: Uint8Array, view: DataView, at: number, end: number): number {
  let i = at;
  for (; ; i += 4) {
    if (i + 4 > end) return readInt(body, at, NO_VALUES, -1);
    const found = nonDigits(view.getInt32(i, true));
    if (found === 0) continue;
    i += digitsBefore(found);
    break;
  }
  const isInRange = i > at && i - at <= INT_DIGITS_SAFE;
  return isInRange && body[i] === LOWER_I ? i + 1 : readInt(body, at, NO_VALUES, -1);
}

function readInt(body: Uint8Array, at: number, values: FieldValue[], slot: number): number {
  let i = at;
  const negative = body[i] === MINUS;
  if (negative) i += 1;
  const first = i;
  let value = 0;
  for (let d = (body[i] as number) - ZERO; d >= 0 && d <= 9; d = (body[i] as number) - ZERO) {
    value = value * 10 + d;
    i += 1;
  }
  if (i === first || body[i] !== LOWER_I) return UNKNOWN;
  if (value <= MAX) {
    if (slot >= 0) values[slot] = negative ? 0 - value : value;
    return i + 1;
  }
  const exact = BigInt(ascii(body, at, i));
  if (exact > INT64_MAX || exact < INT64_MIN) return UNKNOWN;
  if (slot >= 0) values[slot] = fromBigInt(exact);
  return i + 1;
}

function readUint(body: Uint8Array, at: number, values: FieldValue[], slot: number): number {
  let i = at;
  while (isDigit(body[i])) i += 1;
  if (i === at || body[i] !== LOWER_U) return UNKNOWN;
  const value = BigInt(ascii(body, at, i));
  if (value > 18446744073709551615n) return UNKNOWN;
  if (slot >= 0) values[slot] = toUnsigned(value);
  return i + 1;
}

/** Parses a quoted string and returns the offset after its closing quote. */
function readString(
  body: Uint8Array,
  at: number,
  end: number,
  values: FieldValue[],
  slot: number,
): number {
  if (body[at] !== QUOTE) return UNKNOWN;
  let i = at + 1;
  let plain = true;
  let bits = 0;
  for (;;) {
    if (i >= end) return UNKNOWN;
    const byte = body[i] as number;
    if (byte === QUOTE) break;
    if (byte === BACKSLASH) {
      plain = false;
      i += 1;
    }
    bits |= byte;
    i += 1;
  }
  if (slot >= 0) {
    const text = bits < 128 ? ascii(body, at + 1, i) : utf8(body, at + 1, i);
    if (text === undefined) return UNKNOWN;
    values[slot] = plain ? text : text.replace(/\\(["\\])/g, "$1");
  } else if (slot === DEFERRED && bits >= 128 && utf8(body, at + 1, i) === undefined) {
    return UNKNOWN;
  }
  return i + 1;
}

const BOOLEANS: readonly (readonly [text: Uint8Array, value: boolean])[] = [
  "true",
  "false",
  "t",
  "f",
  "T",
  "F",
  "True",
  "False",
  "TRUE",
  "FALSE",
].map((text) => [new TextEncoder().encode(text), /^t/i.test(text)] as const);

function readBoolean(body: Uint8Array, at: number, values: FieldValue[], slot: number): number {
  for (const [text, value] of BOOLEANS) {
    if (!startsWith(body, at, text)) continue;
    const after = body[at + text.length];
    if (after !== COMMA && after !== SPACE && after !== NEWLINE) continue;
    if (slot >= 0) values[slot] = value;
    return at + text.length;
  }
  return UNKNOWN;
}

function startsWith(body: Uint8Array, at: number, text: Uint8Array): boolean {
  for (let i = 0; i < text.length; i++) if (body[at + i] !== text[i]) return false;
  return true;
}
