/**
 * Evaluates an agent's batch once, although the agent has timed out and sends it again.
 *
 * A second evaluation would repeat the batch's level changes, including its recoveries. The server
 * therefore remembers each batch that it has evaluated, but whose response has not reached the agent.
 * Telegraf resends a batch with newer lines appended, and remote write resends it unchanged. A batch
 * is found by its sender and its first line, and compared by a hash of its bytes.
 *
 * Different agents can send equal batches, also from one address. A lost response excuses only one
 * later copy, so a batch is evaluated as often as it is acknowledged.
 */

import type { Sender } from "#engine/overload/admission.ts";
import type { SentChunk, WriteChunk, WriteOutcome } from "#engine/ports.ts";
import { withoutPoints } from "#engine/runtime/retried-writes.ts";
import type { Clock } from "#lib/clock.ts";
import { LATE_RESPONSE_MS, PAUSE_MS_MIN, RESENT_WRITES_MAX, RESENT_WRITES_MS } from "./limits.ts";

type Chunk = SentChunk | WriteChunk;

const NEWLINE = 0x0a;
const SPACE = 0x20;
const [DIGIT_0, DIGIT_9] = [0x30, 0x39];
const OVERLOADED: WriteOutcome = { kind: "overloaded" };

interface Batch {
  readonly length: number;
  readonly hash: bigint;
}

/** A write as it was received. */
export interface AgentWrite {
  readonly chunk: Chunk;
  /** The line protocol, or the encoded message of another protocol. */
  readonly body: Uint8Array;
  readonly arrivedMs: number;
  readonly sender: Sender & { readonly isProxied: boolean };
}

export class ResentWrites {
  readonly #clock: Clock;
  /** Both are keyed by `keyOf`. */
  readonly #inProgress = new Map<bigint, AgentWrite>();
  /** Oldest first. */
  readonly #unacknowledged = new Map<bigint, Batch & { readonly expiresMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `write` with the part of the chunk that has not been evaluated yet. */
  async write(
    given: AgentWrite,
    write: (chunk: Chunk) => Promise<WriteOutcome>,
  ): Promise<WriteOutcome> {
    const { chunk, body } = given;
    const key = keyOf(given);
    if (key === undefined) return write(chunk);
    const pending = this.#inProgress.get(key);
    if (pending !== undefined) {
      await this.#noticeClosedConnections(pending);
      const other = this.#inProgress.get(key);
      // The other copy can still fail, so the agent must keep the batch.
      if (other && (this.#hasTimedOut(other) || this.#hasTimedOut(given))) return OVERLOADED;
    }
    let unacknowledged = this.#take(key, body);
    this.#inProgress.set(key, given);
    try {
      const outcome = await write(unacknowledged ? after(chunk, unacknowledged) : chunk);
      if (outcome.kind !== "written") return outcome;
      await this.#noticeClosedConnections(given);
      unacknowledged = this.#hasTimedOut(given) ? batchOf(body) : undefined;
      return outcome;
    } finally {
      if (this.#inProgress.get(key) === given) this.#inProgress.delete(key);
      if (unacknowledged !== undefined) this.#remember(key, unacknowledged);
    }
  }

  /** A proxy can keep its connection open after the agent has left, so there a late response counts. */
  #hasTimedOut({ arrivedMs, sender }: AgentWrite): boolean {
    if (sender.hasLeft()) return true;
    return sender.isProxied && this.#clock.monoMs() - arrivedMs > LATE_RESPONSE_MS;
  }

  /**
   * After a pause of the process, the runtime reads a request before it sees that the connection has
   * closed. A whole iteration of the event loop without a pause reveals that.
   */
  async #noticeClosedConnections(write: AgentWrite): Promise<void> {
    while (!this.#hasTimedOut(write)) {
      const startMs = this.#clock.monoMs();
      await new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
      if (this.#clock.monoMs() - startMs < PAUSE_MS_MIN) return;
    }
  }

  /** Removes and returns the remembered batch with which the body begins. */
  #take(key: bigint, body: Uint8Array): Batch | undefined {
    if (this.#unacknowledged.size === 0) return undefined;
    this.#forgetOld();
    const batch = this.#unacknowledged.get(key);
    if (batch === undefined || Bun.hash.xxHash64(body.subarray(0, batch.length)) !== batch.hash)
      return undefined;
    this.#unacknowledged.delete(key);
    return batch;
  }

  #remember(key: bigint, batch: Batch): void {
    this.#unacknowledged.delete(key);
    this.#unacknowledged.set(key, { ...batch, expiresMs: this.#clock.monoMs() + RESENT_WRITES_MS });
    this.#forgetOld();
  }

  #forgetOld(): void {
    const nowMs = this.#clock.monoMs();
    for (const [key, { expiresMs }] of this.#unacknowledged) {
      if (expiresMs > nowMs && this.#unacknowledged.size <= RESENT_WRITES_MAX) return;
      this.#unacknowledged.delete(key);
    }
  }
}

/** Returns `undefined` for lines without a timestamp, which are new points each time. */
function keyOf({ chunk, body, sender }: AgentWrite): bigint | undefined {
  const seed = Bun.hash.xxHash64(`${sender.id}\n${chunk.db}\n${chunk.rp}`);
  if ("open" in chunk) return Bun.hash.xxHash64(body, seed);
  if (body.at(-1) !== NEWLINE) return undefined;
  const line = body.subarray(0, body.indexOf(NEWLINE));
  const last = line.findLastIndex((byte) => byte < DIGIT_0 || byte > DIGIT_9);
  return line[last] === SPACE ? Bun.hash.xxHash64(line, seed) : undefined;
}

function batchOf(body: Uint8Array): Batch {
  return { length: body.length, hash: Bun.hash.xxHash64(body) };
}

function after(chunk: Chunk, { length }: Batch): Chunk {
  return "open" in chunk ? withoutPoints(chunk) : { ...chunk, body: chunk.body.subarray(length) };
}
