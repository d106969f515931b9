/**
 * Cuts texts to what a service takes. A longer one is refused by most of them, and the alert would be lost.
 *
 * Lengths are UTF-16 units where a service counts characters: no other way of counting gives more.
 */

import { createHash } from "node:crypto";

/** The sign that stands for the part that was cut off. */
const REST = "…";

/** Characters that belong together are at most this long, as far as people write them. */
const CLUSTER_MAX = 64;

/** Made when a text is too long for the first time: a start is spared what the runtime needs for it. */
let clusters: Intl.Segmenter | undefined;

/** At most `max` long; a longer text ends with "…" after a whole character. */
export function cutText(text: string, max: number): string {
  if (text.length <= max) return text;
  return `${wholeStart(text, boundaryBefore(text, max - REST.length))}${REST}`;
}

/** The same, counted in bytes of UTF-8. */
export function cutToBytes(text: string, max: number): string {
  if (text.length * 3 <= max || Buffer.byteLength(text) <= max) return text;
  const start = cutBytes(text, Math.max(0, max - Buffer.byteLength(REST)));
  return `${wholeStart(text, boundaryBefore(text, start.length))}${REST}`;
}

/** Cuts to a number of UTF-8 bytes without splitting a character, and without a sign of it. */
export function cutBytes(text: string, bytes: number): string {
  const all = new TextEncoder().encode(text);
  if (all.length <= bytes) return text;
  let end = bytes;
  while (end > 0 && ((all[end] ?? 0) & 0xc0) === 0x80) end--;
  return new TextDecoder().decode(all.subarray(0, end));
}

/** The text up to there, without an address that would be cut: a part of one leads somewhere else. */
function wholeStart(text: string, end: number): string {
  const start = text.slice(0, end);
  if (/\s/.test(text.charAt(end))) return start;
  const last = Math.max(start.lastIndexOf(" "), start.lastIndexOf("\n")) + 1;
  return /^https?:\/\//.test(start.slice(last, last + 8)) ? start.slice(0, last) : start;
}

/** The last place at or before `at` that is not within a character (a letter with its accents, an emoji of several). */
function boundaryBefore(text: string, at: number): number {
  const start = Math.max(0, at - CLUSTER_MAX);
  let last = start;
  clusters ??= new Intl.Segmenter(undefined, { granularity: "grapheme" });
  for (const { index } of clusters.segment(text.slice(start, at + CLUSTER_MAX))) {
    if (start + index > at) break;
    last = start + index;
  }
  // A longer character may be cut, but not within a code point: half of one is no text.
  return /[\udc00-\udfff]/.test(text.charAt(last)) ? last - 1 : last;
}

/**
 * A key of at most `max` characters. A longer one keeps its beginning and gets a digest of the whole: two long IDs stay two,
 * and a recovery finds its alert.
 */
export function shortKey(key: string, max: number): string {
  if (key.length <= max) return key;
  const digest = createHash("sha256").update(key).digest("hex").slice(0, 16);
  return `${key.slice(0, boundaryBefore(key, max - digest.length - 1))}-${digest}`;
}

/** The body with as much of the text as leaves it within `max` bytes. */
export function fittingBody(text: string, max: number, build: (text: string) => string): string {
  let body = build(text);
  let length = text.length;
  for (
    let size = Buffer.byteLength(body);
    size > max && length > 1;
    size = Buffer.byteLength(body)
  ) {
    length = Math.floor(length * Math.min(0.9, max / size));
    body = build(cutText(text, Math.max(1, length)));
  }
  return body;
}

/** The text in pieces of at most `max` characters, of whole lines where they fit. */
export function pieces(text: string, max: number): readonly string[] {
  const found: string[] = [];
  let rest = text;
  while (rest.length > max) {
    const line = rest.lastIndexOf("\n", max - 1) + 1;
    const end = line > 0 ? line : Math.max(1, boundaryBefore(rest, max));
    found.push(rest.slice(0, end));
    rest = rest.slice(end);
  }
  return rest === "" && found.length > 0 ? found : [...found, rest];
}
