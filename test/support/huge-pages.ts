/** Huge pages for the memory that JavaScriptCore maps itself, which `MIMALLOC_ALLOW_THP` misses. */

import { dlopen } from "bun:ffi";
import { readFileSync } from "node:fs";

const MADV_HUGEPAGE = 14;
/** Compiled code and object structures each have a reservation of at least this size. */
const RESERVATION_BYTES_MIN = 2 ** 27;
const ANONYMOUS_MAPPING = /^(\w+)-(\w+) rw.p \w+ 00:00 /gm;

export function useHugePages(): void {
  try {
    const libc = dlopen("libc.so.6", { madvise: { args: ["u64", "u64", "i32"], returns: "i32" } });
    for (const match of readFileSync("/proc/self/maps", "utf8").matchAll(ANONYMOUS_MAPPING)) {
      const [start, end] = match.slice(1).map((hex) => BigInt(`0x${hex}`));
      if (end - start >= RESERVATION_BYTES_MIN)
        libc.symbols.madvise(start, end - start, MADV_HUGEPAGE);
    }
    libc.close();
  } catch {
    // Not Linux with glibc. The tests are only a little slower.
  }
}
