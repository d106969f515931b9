/**
 * The common parts of the line protocol readers: the sign for unexpected input, digits, and bytes as text.
 *
 * Text is UTF-8. A line that is none was written by an old program of Windows: it is read as Windows-1252, so that Müller and
 * Möller stay two hosts. The fast reader leaves such lines to the complete one, because `utf8` gives it `undefined`.
 */

import type { FieldValue } from "../shape.ts";

/** Not the expected form. */
export const UNKNOWN = -1;

/** The values of points without fields. Nothing is ever written to it. */
export const NO_VALUES: FieldValue[] = [];

const ZERO = 48;

export function isDigit(byte: number | undefined): boolean {
  return byte !== undefined && (byte - ZERO) >>> 0 <= 9;
}

/**
 * Node's reader of bytes as Latin-1, which its types leave out: some 45 ns for a text. A decoder takes several times as
 * long, and adding up characters makes an object for each.
 */
const { latin1Slice } = Buffer.prototype as unknown as {
  latin1Slice(this: Uint8Array, from: number, end: number): string;
};

/** Text of bytes below 128. */
export function ascii(bytes: Uint8Array, from: number, end: number): string {
  return from < end ? latin1Slice.call(bytes, from, end) : "";
}

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const lenient = new TextDecoder("utf-8", { ignoreBOM: true });

/** Text of bytes, or `undefined` when they are no UTF-8. */
export function utf8(bytes: Uint8Array, from: number, end: number): string | undefined {
  for (let i = from; i < end; i++) {
    if ((bytes[i] as number) <= 127) continue;
    try {
      return decoder.decode(bytes.subarray(from, end));
    } catch {
      return undefined;
    }
  }
  return ascii(bytes, from, end);
}

/** Text to be shown, of which the end may be cut off. */
export function shownText(bytes: Uint8Array, from: number, end: number): string {
  return lenient.decode(bytes.subarray(from, end));
}

/** The line in UTF-8 when it is none, else `undefined`. */
export function recoded(line: Uint8Array): Uint8Array | undefined {
  if (utf8(line, 0, line.length) !== undefined) return undefined;
  return new TextEncoder().encode(new TextDecoder("windows-1252").decode(line));
}
