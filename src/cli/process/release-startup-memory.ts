/**
 * Gives back the pages of the program's own file that only its start needed.
 *
 * A start touches 32 of the runtime's 80 MB, and reads 9 MB of our own code. Half of that never runs again, but stays in the
 * resident size by which operators judge a daemon, until memory is short. Those pages are clean and still in the file cache:
 * what is needed after all is mapped again at its next use, without reading. Nothing but resident memory changes, so
 * wherever this does not work (other systems, other C libraries) it is left out.
 */

import { closeSync, openSync, readFileSync, readlinkSync, readSync } from "node:fs";
import { errorMessage } from "#lib/errors.ts";
import type { Log } from "#lib/log.ts";
import { type Section, sectionOf } from "./program-section.ts";

/**
 * The times after the start at which pages are given back, ms. At the second one, members have met, and the runtime has collected
 * the start's garbage.
 */
export const RETURNS_MS = [1_000, 10_000] as const;

/** `MADV_DONTNEED` of `<sys/mman.h>` on Linux. */
const DONT_NEED = 4;

/** The part of the program's file in which the runtime keeps our code. It is mapped writable, but nothing writes there. */
const OWN_CODE = ".bun";
/** Bits of a page in `/proc/self/pagemap`: it is in memory or swapped out, and it is the file's and not a changed copy. */
const PRESENT = 1n << 63n;
const SWAPPED = 1n << 62n;
const OF_FILE = 1n << 61n;
const PAGE_ENTRY = 8;

/** Addresses from the first up to the second. */
export type Range = readonly [from: bigint, to: bigint];

interface Mapping {
  readonly range: Range;
  readonly rights: string;
  readonly offset: bigint;
}

/** Finds the parts of a file in the memory of a process. */
function mappingsOf(maps: string, file: string): readonly Mapping[] {
  const hex = (digits = "0"): bigint => BigInt(`0x${digits}`);
  return maps.split("\n").flatMap((line) => {
    const match = /^([0-9a-f]+)-([0-9a-f]+) (\S+) ([0-9a-f]+) \S+ \S+ +(.*)$/.exec(line);
    if (match === null || match[5] !== file) return [];
    const [, from, to, rights = "", offset] = match;
    return [{ range: [hex(from), hex(to)], rights, offset: hex(offset) }];
  });
}

/** The parts of a file that a process cannot have written to: its code, and the constants at its beginning. */
export function unwritableParts(maps: string, file: string): readonly Range[] {
  // Further constants may be such as the loader has adapted.
  return mappingsOf(maps, file)
    .filter(({ rights, offset }) => rights === "r-xp" || (rights === "r--p" && offset === 0n))
    .map(({ range }) => range);
}

/** The whole pages of a section, where one mapping has all of it. */
export function pagesOfSection(
  maps: string,
  file: string,
  { offset, size }: Section,
  pageSize: number,
): Range | undefined {
  const [start, end, page] = [BigInt(offset), BigInt(offset + size), BigInt(pageSize)];
  for (const { range, offset: first } of mappingsOf(maps, file)) {
    const [from, to] = range;
    if (start < first || end > first + to - from) continue;
    const at = (place: bigint): bigint => from + place - first;
    const pages: Range = [((at(start) + page - 1n) / page) * page, (at(end) / page) * page];
    return pages[0] < pages[1] ? pages : undefined;
  }
  return undefined;
}

/** True when the process has changed none of these pages, according to the kernel. */
function isUnchanged([from, to]: Range, pageSize: number): boolean {
  const entries = Buffer.alloc((Number(to - from) / pageSize) * PAGE_ENTRY);
  const pages = openSync("/proc/self/pagemap", "r");
  try {
    const place = (Number(from) / pageSize) * PAGE_ENTRY;
    if (readSync(pages, entries, 0, entries.length, place) !== entries.length) return false;
  } finally {
    closeSync(pages);
  }
  for (let at = 0; at < entries.length; at += PAGE_ENTRY) {
    const entry = entries.readBigUInt64LE(at);
    if ((entry & (PRESENT | SWAPPED)) !== 0n && (entry & OF_FILE) === 0n) return false;
  }
  return true;
}

/** Never throws. */
export async function returnStartPages(log: Log): Promise<void> {
  if (process.platform !== "linux") return;
  try {
    const { dlopen, FFIType } = await import("bun:ffi");
    const { close, symbols } = dlopen("libc.so.6", {
      madvise: { args: [FFIType.u64, FFIType.u64, FFIType.i32], returns: FFIType.i32 },
      getpagesize: { args: [], returns: FFIType.i32 },
    });
    const pageSize = symbols.getpagesize();
    const [maps, file] = [readFileSync("/proc/self/maps", "utf8"), readlinkSync("/proc/self/exe")];
    const section = sectionOf("/proc/self/exe", OWN_CODE);
    const own = section && pagesOfSection(maps, file, section, pageSize);
    const parts = [...unwritableParts(maps, file)];
    if (own !== undefined && isUnchanged(own, pageSize)) parts.unshift(own);
    // Code that runs after this maps pages again.
    for (const [from, to] of parts) symbols.madvise(from, to - from, DONT_NEED);
    close();
  } catch (error) {
    log.debug("pages of the start are kept", { err: errorMessage(error) });
  }
}
