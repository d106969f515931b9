/** Prometheus' fingerprint of a label set, so that an alert has the same one as in Alertmanager. */

import { compareBytes } from "#lib/formats/json.ts";

const SEPARATOR = 0xff;
const NON_ASCII = /[\u0080-\uffff]/;
/** The 64-bit FNV prime is 2^40 plus this. */
const PRIME_LOW = 0x1b3;

/** FNV-1a over the sorted names and values. It works on two halves, because BigInt is slow. */
export function fingerprintOf(labels: Readonly<Record<string, string>>): string {
  let high = 0xcbf29ce4;
  let low = 0x84222325;
  const sorted = Object.entries(labels).sort(([a], [b]) => compareBytes(a, b));
  for (const text of sorted.flat()) {
    const bytes = NON_ASCII.test(text) ? Buffer.from(text).toString("latin1") : text;
    for (let i = 0; i <= bytes.length; i++) {
      const mixed = (low ^ (i < bytes.length ? bytes.charCodeAt(i) : SEPARATOR)) >>> 0;
      const product = mixed * PRIME_LOW;
      high = (Math.imul(high, PRIME_LOW) + (mixed << 8) + Math.floor(product / 2 ** 32)) >>> 0;
      low = product >>> 0;
    }
  }
  return [high, low].map((half) => half.toString(16).padStart(8, "0")).join("");
}
