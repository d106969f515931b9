/**
 * Compares bytes and finds digits a word at a time. JavaScript's only number of eight bytes is the float, so words of that size
 * are read as floats.
 */

export const WORD_BYTES = 8;

const ZEROS = 0x30303030;
/** Added to four bytes, this sets the high bit of each byte above "9". */
const BEYOND_NINE = 0x46464646;
const HIGH_BITS = 0x80808080 | 0;

/** Does this float stand for one run of eight bytes only? Two runs are 0, and NaN equals nothing. */
export function isExactWord(word: number): boolean {
  return word > 0 || word < 0;
}

/** True when both runs of `length` bytes are equal. Both must lie within their views. */
export function sameBytes(
  a: DataView,
  aAt: number,
  b: DataView,
  bAt: number,
  length: number,
): boolean {
  const last = length - WORD_BYTES;
  if (last < 0) return sameByteByByte(a, aAt, b, bAt, length);
  // The last word overlaps the one before it.
  for (let i = 0; ; i += WORD_BYTES) {
    const at = i < last ? i : last;
    const word = a.getFloat64(aAt + at, true);
    if (word !== b.getFloat64(bAt + at, true) || word === 0) {
      if (isExactWord(word) || !sameByteByByte(a, aAt + at, b, bAt + at, WORD_BYTES)) return false;
    }
    if (at === last) return true;
  }
}

function sameByteByByte(
  a: DataView,
  aAt: number,
  b: DataView,
  bAt: number,
  length: number,
): boolean {
  for (let i = 0; i < length; i++) if (a.getUint8(aAt + i) !== b.getUint8(bAt + i)) return false;
  return true;
}

/** Of four bytes read as a little-endian integer: 0 when all are digits. The lowest set bit lies in the first byte that is none. */
export function nonDigits(four: number): number {
  return ((four + BEYOND_NINE) | (four - ZEROS)) & HIGH_BITS;
}

/** The number of digits before the first byte that `nonDigits` has found. */
export function digitsBefore(found: number): number {
  return (31 - Math.clz32(found & -found)) >> 3;
}
