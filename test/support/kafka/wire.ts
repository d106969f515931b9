/**
 * Kafka's protocol as bytes, as far as tests speak it. Source: the public protocol guide of Apache
 * Kafka.
 */

import type { Socket } from "node:net";

/** `socket.request.max.bytes` of a broker. */
const MESSAGE_BYTES_MAX = 104_857_600;

/**
 * Calls `take` with each message of a connection, without its length, and ends one that speaks
 * something else.
 */
export function eachFrame(
  socket: Socket,
  take: (message: Buffer) => void,
): (chunk: Buffer) => void {
  let rest = Buffer.alloc(0);
  return (chunk) => {
    rest = Buffer.concat([rest, chunk]);
    if (rest.length >= 4 && rest.readUInt32BE(0) > MESSAGE_BYTES_MAX) socket.destroy();
    while (rest.length >= 4 && rest.length >= 4 + rest.readInt32BE(0)) {
      const size = rest.readInt32BE(0);
      const message = rest.subarray(4, 4 + size);
      rest = rest.subarray(4 + size);
      take(message);
    }
  };
}

/** A message with its length before it. */
export function framed(message: Buffer): Buffer {
  return new Writer().blob(message).bytes();
}

export class Reader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  skip(count: number): void {
    this.#at += count;
  }

  int8(): number {
    return this.#bytes.readInt8(this.#at++);
  }

  int16(): number {
    this.#at += 2;
    return this.#bytes.readInt16BE(this.#at - 2);
  }

  int32(): number {
    this.#at += 4;
    return this.#bytes.readInt32BE(this.#at - 4);
  }

  /** Zigzag. */
  varint(): number {
    let value = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = this.#bytes.readUInt8(this.#at++);
      value += (byte & 0x7f) * 2 ** shift;
      if (byte < 0x80) break;
    }
    return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
  }

  varBytes(): Buffer | null {
    const length = this.varint();
    return length < 0 ? null : this.#take(length);
  }

  text(): string | null {
    const length = this.int16();
    return length < 0 ? null : this.#take(length).toString();
  }

  bytes(): Buffer {
    return this.#take(Math.max(0, this.int32()));
  }

  list<T>(item: () => T): readonly T[] {
    return Array.from({ length: Math.max(0, this.int32()) }, item);
  }

  #take(length: number): Buffer {
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }
}

export class Writer {
  readonly #parts: Buffer[] = [];

  bytes(): Buffer {
    return Buffer.concat(this.#parts);
  }

  raw(other: Writer): this {
    return this.#add(other.bytes());
  }

  byte(value: number): this {
    return this.#add(Buffer.of(value));
  }

  int16(value: number): this {
    const bytes = Buffer.alloc(2);
    bytes.writeInt16BE(value);
    return this.#add(bytes);
  }

  int32(value: number): this {
    const bytes = Buffer.alloc(4);
    bytes.writeInt32BE(value);
    return this.#add(bytes);
  }

  int64(value: bigint): this {
    const bytes = Buffer.alloc(8);
    bytes.writeBigInt64BE(value);
    return this.#add(bytes);
  }

  text(value: string | null): this {
    if (value === null) return this.int16(-1);
    const bytes = Buffer.from(value);
    return this.int16(bytes.length).#add(bytes);
  }

  blob(value: Buffer): this {
    return this.int32(value.length).#add(value);
  }

  list<T>(items: readonly T[], item: (out: Writer, value: T) => Writer): this {
    this.int32(items.length);
    for (const value of items) item(this, value);
    return this;
  }

  #add(bytes: Buffer): this {
    this.#parts.push(bytes);
    return this;
  }
}
