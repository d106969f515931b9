/**
 * A minimal ZIP reader for stored and deflated entries.
 *
 * Sizes come from the central directory, so streamed entries work. Every offset is checked against
 * the file size, and no entry can expand beyond its declared size. Source: PKWARE APPNOTE 4.3.
 */

import { createReadStream } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { errorMessage } from "#lib/errors.ts";
import { unpacked } from "./file-lines.ts";

/** The file is not a valid or supported ZIP archive. */
export class ZipError extends Error {
  override name = "ZipError";
}

/** Entries of one archive; more are rejected. */
const ENTRIES_MAX = 10_000;

const LOCAL = 0x04034b50;
const CENTRAL = 0x02014b50;
const END = 0x06054b50;
const LOCAL_BYTES = 30;
const CENTRAL_BYTES = 46;
const END_BYTES = 22;
const COMMENT_BYTES_MAX = 0xffff;
const STORED = 0;
const DEFLATED = 8;
const ZIP64 = 0xffffffff;
const EMPTY_BLOCK = Buffer.from([0x00, 0x00, 0xff, 0xff]);

export function isZip(start: Uint8Array): boolean {
  return start[0] === 0x50 && start[1] === 0x4b && (start[2] === 3 || start[2] === 5);
}

export interface ZipEntry {
  readonly name: string;
  readonly isDeflated: boolean;
  /** The offset of the entry's compressed data. */
  readonly from: number;
  readonly packed: number;
  readonly size: number;
}

export interface ZipArchive {
  /** In the archive's order. */
  readonly entries: readonly ZipEntry[];
  readonly comment: string;
  /**
   * True if the compressed data ends with an empty block, which Go's compressor writes and zlib
   * does not.
   */
  readonly isByGo: boolean;
}

/** Reads the list of entries. Rejects with `ZipError`. */
export async function openZip(path: string): Promise<ZipArchive> {
  const file = await open(path, "r");
  try {
    const { size } = await file.stat();
    return await new ZipReader(file, size).archive();
  } catch (error) {
    if (error instanceof ZipError) throw error;
    // A truncated header causes a RangeError.
    throw new ZipError(`the archive is damaged: ${errorMessage(error)}`, { cause: error });
  } finally {
    await file.close();
  }
}

/** Yields the decompressed bytes of an entry. Rejects with `ZipError`. */
export async function* entryBytes(path: string, entry: ZipEntry): AsyncGenerator<Uint8Array> {
  if (entry.packed === 0) return;
  const part = { start: entry.from, end: entry.from + entry.packed - 1 };
  const chunks = entry.isDeflated
    ? unpacked(path, process.getBuiltinModule("node:zlib").createInflateRaw(), part)
    : createReadStream(path, part);
  const name = JSON.stringify(entry.name);
  let left = entry.size;
  try {
    for await (const chunk of chunks) {
      left -= chunk.length;
      if (left < 0) throw new ZipError(`entry ${name} is larger than the archive says`);
      yield chunk;
    }
  } catch (error) {
    if (error instanceof ZipError) throw error;
    throw new ZipError(`entry ${name} cannot be unpacked`, { cause: error });
  }
}

class ZipReader {
  readonly #file: FileHandle;
  readonly #size: number;
  #isByGo = false;

  constructor(file: FileHandle, size: number) {
    this.#file = file;
    this.#size = size;
  }

  async archive(): Promise<ZipArchive> {
    const from = Math.max(0, this.#size - END_BYTES - COMMENT_BYTES_MAX);
    const tail = await this.#read(from, this.#size - from);
    const end = tail.subarray(endIn(tail));
    const comment = end.subarray(END_BYTES, END_BYTES + end.readUInt16LE(20));
    const entries = await this.#entries(end);
    return { entries, comment: comment.toString(), isByGo: this.#isByGo };
  }

  async #entries(end: Buffer): Promise<readonly ZipEntry[]> {
    const count = end.readUInt16LE(10);
    if (count > ENTRIES_MAX) throw new ZipError(`the archive has more than ${ENTRIES_MAX} entries`);
    const directory = await this.#read(end.readUInt32LE(16), end.readUInt32LE(12));
    const entries = new Map<string, ZipEntry>();
    for (let at = 0, i = 0; i < count; i++) {
      const central = directory.subarray(at);
      expectSignature(central, CENTRAL);
      const nameBytes = central.readUInt16LE(28);
      const name = central.subarray(CENTRAL_BYTES, CENTRAL_BYTES + nameBytes).toString();
      entries.set(name, await this.#entry(central, name));
      at += CENTRAL_BYTES + nameBytes + central.readUInt16LE(30) + central.readUInt16LE(32);
    }
    return [...entries.values()];
  }

  async #entry(central: Buffer, name: string): Promise<ZipEntry> {
    const method = central.readUInt16LE(10);
    const packed = central.readUInt32LE(20);
    const size = central.readUInt32LE(24);
    const offset = central.readUInt32LE(42);
    if (packed === ZIP64 || size === ZIP64 || offset === ZIP64) {
      throw new ZipError(`entry ${JSON.stringify(name)} is in ZIP64 form, which is not read`);
    }
    if (method !== STORED && method !== DEFLATED) {
      throw new ZipError(`entry ${JSON.stringify(name)} has the unknown method ${method}`);
    }
    const local = await this.#read(offset, LOCAL_BYTES);
    expectSignature(local, LOCAL);
    const from = offset + LOCAL_BYTES + local.readUInt16LE(26) + local.readUInt16LE(28);
    if (from + packed > this.#size) throw new ZipError("the archive is cut off");
    const isDeflated = method === DEFLATED;
    if (isDeflated && packed >= EMPTY_BLOCK.length) {
      const last = await this.#read(from + packed - EMPTY_BLOCK.length, EMPTY_BLOCK.length);
      this.#isByGo ||= last.equals(EMPTY_BLOCK);
    }
    return { name, isDeflated, from, packed, size };
  }

  async #read(from: number, length: number): Promise<Buffer> {
    if (from + length > this.#size) throw new ZipError("the archive is cut off");
    const bytes = Buffer.alloc(length);
    let done = 0;
    while (done < length) {
      const { bytesRead } = await this.#file.read(bytes, done, length - done, from + done);
      if (bytesRead === 0) throw new ZipError("the archive is cut off");
      done += bytesRead;
    }
    return bytes;
  }
}

/** Returns the offset of the end-of-central-directory record. */
function endIn(tail: Buffer): number {
  for (let at = tail.length - END_BYTES; at >= 0; at--) {
    if (tail.readUInt32LE(at) === END) return at;
  }
  throw new ZipError("the archive has no end: it is cut off or no ZIP file");
}

function expectSignature(header: Buffer, signature: number): void {
  if (header.readUInt32LE(0) !== signature) throw new ZipError("the archive is damaged");
}
