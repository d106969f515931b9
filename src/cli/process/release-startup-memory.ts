/**
 * Reduces resident memory by dropping the executable's pages that only startup needed.
 *
 * Startup touches 32 MB of the runtime and 9 MB of our code, and half of that never runs again. The
 * pages are clean and stay in the page cache, so they are mapped back cheaply on demand. This is
 * only an optimization, and is skipped on systems without glibc.
 */

import { closeSync, openSync, readFileSync, readlinkSync, readSync } from "node:fs";
import { errorMessage } from "#lib/errors.ts";
import type { Log } from "#lib/log.ts";
import { type Section, sectionOf } from "./program-section.ts";

/**
 * When to release pages after startup. By the second time, the member has joined its cluster and
 * the startup garbage has been collected.
 */
export const RELEASE_DELAYS_MS = [1_000, 10_000] as const;

/** `MADV_DONTNEED` of `<sys/mman.h>` on Linux. */
const DONT_NEED = 4;

/** The ELF section that holds our code. It is mapped writable, but never written. */
const OWN_CODE = ".bun";
/** Page flags in `/proc/self/pagemap`: present, swapped, and file-backed (not a private copy). */
const PRESENT = 1n << 63n;
const SWAPPED = 1n << 62n;
const FILE_BACKED = 1n << 61n;
const PAGE_ENTRY = 8;

/** A half-open address range. */
export type Range = readonly [from: bigint, to: bigint];

interface Mapping {
  readonly range: Range;
  readonly permissions: string;
  readonly offset: bigint;
}

/** Parses the mappings of a file from `/proc/self/maps`. */
function mappingsOf(maps: string, file: string): readonly Mapping[] {
  const hex = (digits = "0"): bigint => BigInt(`0x${digits}`);
  return maps.split("\n").flatMap((line) => {
    const match = /^([0-9a-f]+)-([0-9a-f]+) (\S+) ([0-9a-f]+) \S+ \S+ +(.*)$/.exec(line);
    if (match === null || match[5] !== file) return [];
    const [, from, to, permissions = "", offset] = match;
    return [{ range: [hex(from), hex(to)], permissions: permissions, offset: hex(offset) }];
  });
}

/**
 * The mappings that cannot have been modified: the code, and the read-only data at the start of the
 * file.
 */
export function unwritableParts(maps: string, file: string): readonly Range[] {
  // Other read-only mappings may have been relocated by the loader.
  return mappingsOf(maps, file)
    .filter(
      ({ permissions, offset }) =>
        permissions === "r-xp" || (permissions === "r--p" && offset === 0n),
    )
    .map(({ range }) => range);
}

/** The whole pages within a section, if a single mapping contains it. */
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
    const at = (offsetInFile: bigint): bigint => from + offsetInFile - first;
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
    const offsetInFile = (Number(from) / pageSize) * PAGE_ENTRY;
    if (readSync(pages, entries, 0, entries.length, offsetInFile) !== entries.length) return false;
  } finally {
    closeSync(pages);
  }
  for (let at = 0; at < entries.length; at += PAGE_ENTRY) {
    const entry = entries.readBigUInt64LE(at);
    if ((entry & (PRESENT | SWAPPED)) !== 0n && (entry & FILE_BACKED) === 0n) return false;
  }
  return true;
}

/** Never throws. */
export async function releaseStartupMemory(log: Log): Promise<void> {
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
    // Code that runs afterwards faults its pages back in.
    for (const [from, to] of parts) symbols.madvise(from, to - from, DONT_NEED);
    close();
  } catch (error) {
    log.debug("could not release startup memory", { err: errorMessage(error) });
  }
}
