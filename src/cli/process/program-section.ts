/** Finds a named section in an ELF file. */

import { closeSync, openSync, readSync } from "node:fs";

export interface Section {
  readonly offset: number;
  readonly size: number;
}

const MAGIC = 0x7f454c46;
const BITS_64 = 2;
const LITTLE_ENDIAN = 1;
/** The sizes of the ELF64 header and of one section header. */
const HEADER = 64;
const ENTRY = 64;

/** Returns `undefined` if there is no such section, or the file is not little-endian ELF64. */
export function sectionOf(path: string, name: string): Section | undefined {
  const file = openSync(path, "r");
  const read = (offset: number, size: number): Buffer => {
    const bytes = Buffer.alloc(size);
    return bytes.subarray(0, readSync(file, bytes, 0, size, offset));
  };
  try {
    const header = read(0, HEADER);
    const isKnown =
      header.length === HEADER &&
      header.readUInt32BE(0) === MAGIC &&
      header[4] === BITS_64 &&
      header[5] === LITTLE_ENDIAN;
    if (!isKnown) return undefined;
    const [entryLength, count, namesAt] = [58, 60, 62].map((at) => header.readUInt16LE(at));
    if (entryLength !== ENTRY || count === undefined || namesAt === undefined) return undefined;
    const table = read(Number(header.readBigUInt64LE(40)), count * ENTRY);
    const entries = Array.from({ length: table.length / ENTRY }, (_, i) => {
      const entry = table.subarray(i * ENTRY, (i + 1) * ENTRY);
      const [offset, size] = [24, 32].map((at) => Number(entry.readBigUInt64LE(at)));
      return { nameAt: entry.readUInt32LE(0), offset: offset ?? 0, size: size ?? 0 };
    });
    const names = entries[namesAt];
    if (names === undefined) return undefined;
    const texts = read(names.offset, names.size).toString("latin1");
    const found = entries.find(
      ({ nameAt }) => texts.slice(nameAt, texts.indexOf("\0", nameAt)) === name,
    );
    return found === undefined ? undefined : { offset: found.offset, size: found.size };
  } finally {
    closeSync(file);
  }
}
