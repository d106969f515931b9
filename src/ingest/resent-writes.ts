/**
 * Evaluates an agent's batch once, although the agent has timed out and sends it again.
 *
 * A second evaluation would repeat the batch's level changes, including its recoveries. The server
 * therefore remembers each batch that it has evaluated, but whose response has not reached the agent.
 * Telegraf resends a batch with newer lines appended, and remote write resends it unchanged. A batch
 * is found by its sender and its first line, and compared by a hash of its bytes.
 *
 * Different agents can send equal batches, also from one address. A lost response excuses only one
 * later copy, so a batch is evaluated as often as it is acknowledged. An agent can also give up
 * while its response is leaving, which the server does not see; see `answered-writes.ts`.
 */

import type { Sender } from "#engine/overload/admission.ts";
import type { SentChunk, WriteChunk, WriteOutcome } from "#engine/ports.ts";
import { withoutPoints } from "#engine/runtime/retried-writes.ts";
import type { Clock } from "#lib/clock.ts";
import { AnsweredWrites } from "./answered-writes.ts";
import { LATE_RESPONSE_MS, PAUSE_MS_MIN, SLOW_RESPONSE_MS } from "./limits.ts";
import { ProcessPauses } from "./process-pauses.ts";
import {
  type Batch,
  batchOf,
  beginsWith,
  namesHost,
  RecentMap,
  timestampBefore,
} from "./sent-batches.ts";

type Chunk = SentChunk | WriteChunk;

const NEWLINE = 0x0a;
const OVERLOADED: WriteOutcome = { kind: "overloaded" };

/** A write as it was received. */
export interface AgentWrite {
  readonly chunk: Chunk;
  /** The line protocol, or the encoded message of another protocol. */
  readonly body: Uint8Array;
  readonly arrivedMs: number;
  readonly sender: Sender & { readonly isProxied: boolean; readonly connection: string };
}

/**
 * It is emptied when its write ends. The replaced tables of a busy `Map` refer to their values until
 * a full garbage collection, which kept a tenth of a large fleet's memory in request bodies.
 */
interface Slot {
  write: AgentWrite | undefined;
}

export class ResentWrites {
  readonly #clock: Clock;
  /** Both are keyed by `keyOf`. */
  readonly #inProgress = new Map<bigint, Slot>();
  readonly #unacknowledged: RecentMap<bigint, Batch>;
  readonly #answered: AnsweredWrites;
  readonly #pauses: ProcessPauses;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#unacknowledged = new RecentMap(clock);
    this.#answered = new AnsweredWrites(clock);
    this.#pauses = new ProcessPauses(clock);
  }

  /** Calls `write` with the part of the chunk that has not been evaluated yet. */
  async write(
    given: AgentWrite,
    write: (chunk: Chunk) => Promise<WriteOutcome>,
  ): Promise<WriteOutcome> {
    const { arrivedMs, chunk, body, sender } = given;
    const key = keyOf(given);
    if (key === undefined) return write(chunk);
    this.#pauses.watch();
    const pending = this.#inProgress.get(key)?.write;
    if (pending !== undefined) {
      await this.#noticeClosedConnections(pending);
      const other = this.#inProgress.get(key)?.write;
      // The other copy can still fail, so the agent must keep the batch.
      if (other && (this.#hasTimedOut(other) || this.#hasTimedOut(given))) return OVERLOADED;
    }
    let unacknowledged = this.#take(key, body);
    const missed = this.#answered.findResent(key, body, sender);
    const evaluated = unacknowledged ?? missed;
    const slot: Slot = { write: given };
    this.#inProgress.set(key, slot);
    try {
      const outcome = await write(evaluated ? after(chunk, evaluated) : chunk);
      if (outcome.kind !== "written") return outcome;
      await this.#noticeClosedConnections(given);
      unacknowledged = this.#hasTimedOut(given) ? batchOf(body) : undefined;
      const isSlow = this.#clock.monoMs() - arrivedMs >= SLOW_RESPONSE_MS;
      const isDoubtful = isSlow && unacknowledged === undefined && !("open" in chunk);
      this.#answered.record(key, sender, isDoubtful ? body : undefined);
      return outcome;
    } finally {
      slot.write = undefined;
      if (this.#inProgress.get(key) === slot) this.#inProgress.delete(key);
      if (unacknowledged !== undefined) this.#unacknowledged.set(key, unacknowledged);
    }
  }

  /**
   * A proxy can keep its connection open after the agent has left, and need not reveal itself. A late
   * response therefore counts too, unless a second agent with a direct connection could send the same
   * batch. Remote write has the labels and the scrape times of its own targets.
   */
  #hasTimedOut({ arrivedMs, body, chunk, sender }: AgentWrite): boolean {
    if (sender.hasLeft()) return true;
    const isLate =
      this.#clock.monoMs() - arrivedMs > LATE_RESPONSE_MS || this.#pauses.mayHaveDelayed(arrivedMs);
    return isLate && (sender.isProxied || "open" in chunk || namesHost(body));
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
    const batch = this.#unacknowledged.get(key);
    if (batch === undefined || !beginsWith(body, batch)) return undefined;
    this.#unacknowledged.delete(key);
    return batch;
  }
}

/** Returns `undefined` for lines without a timestamp, which are new points each time. */
function keyOf({ chunk, body, sender }: AgentWrite): bigint | undefined {
  const seed = Bun.hash.xxHash64(`${sender.id}\n${chunk.db}\n${chunk.rp}`);
  if ("open" in chunk) return Bun.hash.xxHash64(body, seed);
  if (body.at(-1) !== NEWLINE) return undefined;
  const end = body.indexOf(NEWLINE);
  if (timestampBefore(body, end) === undefined) return undefined;
  return Bun.hash.xxHash64(body.subarray(0, end), seed);
}

function after(chunk: Chunk, { length }: Batch): Chunk {
  return "open" in chunk ? withoutPoints(chunk) : { ...chunk, body: chunk.body.subarray(length) };
}
