/** Joins texts into one gzip member, as Telegraf sends it, without compressing them again at each retry. */

import { constants, crc32, deflateRawSync } from "node:zlib";

const HEADER = Buffer.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff);
const LAST_BLOCK = Buffer.of(3, 0);
const ZEROS = Buffer.alloc(1024 * 1024);

export interface GzipPiece {
  readonly deflated: Uint8Array;
  readonly size: number;
  /** CRC-32 is linear: a text changes a checksum as zeros do, and then by this value. */
  readonly crcChange: number;
}

/** `text` may have up to 1 MiB. */
export function gzipPiece(text: string): GzipPiece {
  const bytes = Buffer.from(text);
  const deflated = deflateRawSync(bytes, { level: 2, finishFlush: constants.Z_SYNC_FLUSH });
  const crcChange = crc32(bytes) ^ crc32(ZEROS.subarray(0, bytes.length));
  // The result is a view of a larger buffer.
  return { deflated: new Uint8Array(deflated), size: bytes.length, crcChange };
}

export function joinPieces(pieces: readonly GzipPiece[]): Uint8Array {
  let [crc, size] = [0, 0];
  for (const piece of pieces) {
    crc = (crc32(ZEROS.subarray(0, piece.size), crc) ^ piece.crcChange) >>> 0;
    size += piece.size;
  }
  const trailer = Buffer.alloc(8);
  trailer.writeUInt32LE(crc, 0);
  trailer.writeUInt32LE(size, 4);
  return Buffer.concat([HEADER, ...pieces.map(({ deflated }) => deflated), LAST_BLOCK, trailer]);
}
