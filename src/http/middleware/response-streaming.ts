/**
 * Long answers go out in pieces, as their readers take them.
 *
 * The runtime keeps a copy of what a client has not read, for each client. Here equal answers are held once, and all that
 * wait together are bounded: beyond, readers that have stopped make room, and if there are none the answer is refused. So
 * clients that ask and do not read cost a bounded amount of memory.
 */

import { promisify } from "node:util";
import type { Clock } from "#lib/clock.ts";
import { overloaded } from "../errors.ts";
import { ANSWER_PIECE_BYTES, READER_STALLED_MS, WAITING_ANSWERS_BYTES_MAX } from "../limits.ts";

/** The module is loaded with the first long answer, and not at the start. */
const packer = () => promisify(process.getBuiltinModule("node:zlib").gzip);

interface Reader {
  /** The time at which the reader last asked for a piece, ms. */
  tookMs: number;
  /** Breaks the answer off. */
  readonly cut: () => void;
}

interface Held {
  readonly key: string;
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly readers: Set<Reader>;
}

export class WaitingAnswers {
  readonly #clock: Clock;
  readonly #bytesMax: number;
  readonly #held = new Map<string, Held>();
  #bytes = 0;

  constructor(clock: Clock, bytesMax = WAITING_ANSWERS_BYTES_MAX) {
    this.#clock = clock;
    this.#bytesMax = bytesMax;
  }

  /** Bytes that wait for readers. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The body as a stream. Throws `ApiError` when too much waits. */
  send(body: Uint8Array<ArrayBuffer>): ReadableStream<Uint8Array> {
    const held = this.#hold(body);
    let at = 0;
    let reader: Reader | undefined;
    const leave = (): void => {
      if (reader !== undefined) this.#leave(held, reader);
    };
    return new ReadableStream<Uint8Array>(
      {
        start: (controller) => {
          const cut = (): void => controller.error(new Error("the client does not read"));
          reader = { tookMs: this.#clock.monoMs(), cut };
          held.readers.add(reader);
        },
        pull: (controller) => {
          if (reader !== undefined) reader.tookMs = this.#clock.monoMs();
          const piece = held.bytes.subarray(at, at + ANSWER_PIECE_BYTES);
          at += piece.length;
          controller.enqueue(piece);
          if (at < held.bytes.length) return;
          leave();
          controller.close();
        },
        cancel: leave,
      },
      { highWaterMark: 0 },
    );
  }

  #hold(bytes: Uint8Array<ArrayBuffer>): Held {
    const key = `${bytes.length} ${Bun.hash(bytes)}`;
    const known = this.#held.get(key);
    if (known !== undefined) return known;
    // One alone may be of any size: it is there already.
    if (this.#isTooMuch(bytes.length)) this.#cutStalled();
    if (this.#isTooMuch(bytes.length)) {
      const many = `${this.#bytesMax} bytes of answers`;
      throw overloaded(`more than ${many} wait for clients that read slowly, try again`);
    }
    const held = { key, bytes, readers: new Set<Reader>() };
    this.#held.set(key, held);
    this.#bytes += bytes.length;
    return held;
  }

  #isTooMuch(more: number): boolean {
    return this.#bytes > 0 && this.#bytes + more > this.#bytesMax;
  }

  #cutStalled(): void {
    const since = this.#clock.monoMs() - READER_STALLED_MS;
    for (const held of this.#held.values()) {
      for (const reader of held.readers) {
        if (reader.tookMs > since) continue;
        reader.cut();
        this.#leave(held, reader);
      }
    }
  }

  #leave(held: Held, reader: Reader): void {
    if (!held.readers.delete(reader) || held.readers.size > 0) return;
    this.#held.delete(held.key);
    this.#bytes -= held.bytes.length;
  }
}

const encoder = new TextEncoder();

/** Makes the bytes that are sent. Packing runs in another thread, so it does not block the event loop. */
export async function wireBytes(
  body: string | Uint8Array<ArrayBuffer>,
  isPacked: boolean,
): Promise<Uint8Array<ArrayBuffer>> {
  const bytes = typeof body === "string" ? encoder.encode(body) : body;
  return isPacked ? new Uint8Array(await packer()(bytes, { level: 1 })) : bytes;
}
