/**
 * Evaluates an agent's batch once, although the agent has timed out and sends it again.
 *
 * A second evaluation would repeat the batch's level changes, including its recoveries. The server
 * cannot know whether a response came in time, so it remembers the batches that it has processed
 * while it was slow. Telegraf resends a batch with newer lines appended, and remote write resends
 * it unchanged. A batch is therefore found by its first line, and compared by a hash of its bytes.
 *
 * A server that responds promptly evaluates every write, even if it repeats an earlier one.
 */

import type { SentChunk, WriteChunk, WriteOutcome } from "#engine/ports.ts";
import { withoutPoints } from "#engine/runtime/retried-writes.ts";
import type { Clock } from "#lib/clock.ts";
import {
  RESENT_CHECK_MS,
  RESENT_WRITES_MAX,
  RESENT_WRITES_MS,
  SLOW_RESPONSE_MS,
  SLOWNESS_LASTS_MS,
} from "./limits.ts";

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
}

export class ResentWrites {
  readonly #clock: Clock;
  /** These three are keyed by `keyOf`. */
  readonly #inProgress = new Map<number, Batch & { readonly arrivedMs: number }>();
  /** Written since the last check. A pause may still delay their responses. */
  readonly #written = new Map<number, Batch>();
  /** Written while the server was slow, oldest first. */
  readonly #doubtful = new Map<number, Batch & { readonly expiresMs: number }>();
  #slowMs = Number.NEGATIVE_INFINITY;
  #lastWriteMs = 0;
  /** `undefined` while no agent writes, so that an idle server has no timer. */
  #checkDueMs: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `write` with the part of the chunk that has not been evaluated yet. */
  async write(
    { chunk, body, arrivedMs }: AgentWrite,
    write: (chunk: Chunk) => Promise<WriteOutcome>,
  ): Promise<WriteOutcome> {
    const key = keyOf(chunk, body);
    if (key === undefined) return write(chunk);
    this.#lastWriteMs = this.#clock.monoMs();
    if (this.#checkDueMs === undefined) this.#scheduleCheck();
    const pending = this.#inProgress.get(key);
    if (pending !== undefined) this.#recordWait(pending.arrivedMs);
    const isSlow = this.#isSlow();
    // The first copy can still fail, so the agent must keep the batch.
    if (isSlow && beginsWith(body, pending)) return OVERLOADED;
    const earlier = (isSlow ? this.#written.get(key) : undefined) ?? this.#doubtful.get(key);
    const batch: Batch = { length: body.length, hash: Bun.hash.xxHash64(body) };
    this.#inProgress.set(key, { ...batch, arrivedMs });
    try {
      const outcome = await write(beginsWith(body, earlier) ? after(chunk, earlier) : chunk);
      if (outcome.kind === "written") this.#written.set(key, batch);
      return outcome;
    } finally {
      this.#inProgress.delete(key);
      this.#recordWait(arrivedMs);
    }
  }

  #recordWait(sinceMs: number): void {
    const nowMs = this.#clock.monoMs();
    if (nowMs - sinceMs > SLOW_RESPONSE_MS) this.#slowMs = nowMs;
  }

  /** A late check reveals a pause of the process, during which requests have waited unseen. */
  #isSlow(): boolean {
    if (this.#checkDueMs !== undefined) this.#recordWait(this.#checkDueMs);
    return this.#clock.monoMs() - this.#slowMs <= SLOWNESS_LASTS_MS;
  }

  #scheduleCheck(): void {
    this.#checkDueMs = this.#clock.monoMs() + RESENT_CHECK_MS;
    this.#clock.after(RESENT_CHECK_MS, () => this.#check());
  }

  #check(): void {
    const nowMs = this.#clock.monoMs();
    const isSlow = this.#isSlow();
    for (const [key, batch] of this.#written) {
      this.#doubtful.delete(key);
      if (isSlow) this.#doubtful.set(key, { ...batch, expiresMs: nowMs + RESENT_WRITES_MS });
    }
    this.#written.clear();
    for (const [key, { expiresMs }] of this.#doubtful) {
      if (expiresMs > nowMs && this.#doubtful.size <= RESENT_WRITES_MAX) break;
      this.#doubtful.delete(key);
    }
    if (this.#doubtful.size > 0 || nowMs - this.#lastWriteMs < RESENT_WRITES_MS)
      this.#scheduleCheck();
    else this.#checkDueMs = undefined;
  }
}

/** Returns `undefined` for lines without a timestamp, which are new points each time. */
function keyOf(chunk: Chunk, body: Uint8Array): number | undefined {
  const seed = Bun.hash.xxHash32(`${chunk.db}\n${chunk.rp}`);
  if ("open" in chunk) return Bun.hash.xxHash32(body, seed);
  if (body.at(-1) !== NEWLINE) return undefined;
  const line = body.subarray(0, body.indexOf(NEWLINE));
  const last = line.findLastIndex((byte) => byte < DIGIT_0 || byte > DIGIT_9);
  return line[last] === SPACE ? Bun.hash.xxHash32(line, seed) : undefined;
}

function beginsWith(body: Uint8Array, batch: Batch | undefined): batch is Batch {
  return batch !== undefined && Bun.hash.xxHash64(body.subarray(0, batch.length)) === batch.hash;
}

function after(chunk: Chunk, { length }: Batch): Chunk {
  return "open" in chunk ? withoutPoints(chunk) : { ...chunk, body: chunk.body.subarray(length) };
}
