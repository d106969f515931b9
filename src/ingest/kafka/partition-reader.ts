/**
 * Feeds points from this member's Kafka partitions into the engine.
 *
 * An offset is committed only after its points are processed and their alerts are durable. While
 * the engine is overloaded, no more records are fetched.
 *
 * Each commit's metadata holds a rewind offset: the start of the data that tasks still have in
 * their windows. A member that takes over the partition replays from there. Points before the
 * committed offset rebuild state without raising alerts. Alerts from later points may be
 * duplicates, and are deduplicated.
 */

import type { Commit } from "#clients/kafka/consumer.ts";
import type { AssignedPartition } from "#clients/kafka/offsets.ts";
import type { KafkaBatch, KafkaRecord } from "#clients/kafka/records.ts";
import { keyOf, type TopicPartition } from "#clients/kafka/sticky-assigner.ts";
import type { PartitionedEngine } from "#engine/ports.ts";
import type { Cancel, Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import {
  KAFKA_COMMIT_MS,
  KAFKA_NEW_PARTITION_MS,
  KAFKA_WRITE_BYTES,
  OVERLOAD_PAUSE_MS,
} from "../limits.ts";
import {
  type MessageFormat,
  type MessageWriter,
  messageWriter,
} from "../messages/message-chunks.ts";
import { RewindMarks } from "./rewind-marks.ts";

export interface PartitionReaderOptions {
  readonly db: string;
  readonly rp: string;
  readonly format: MessageFormat;
  /** Where to start if the group has no committed offset. */
  readonly begin: "oldest" | "newest";
  readonly clock: Clock;
  readonly log: Log;
  readonly engine: PartitionedEngine;
  readonly commit: (commits: readonly Commit[]) => Promise<void>;
}

/** The progress of reading a partition. */
export interface PartitionProgress extends TopicPartition {
  /** Number of unprocessed records. */
  readonly lag: number;
  /** Age of the last processed record, or 0 if there is no lag. */
  readonly behindMs: number;
}

interface Partition extends TopicPartition {
  /** The partition's ID in the engine. */
  readonly part: number;
  marks: RewindMarks;
  /** Records before this offset are replayed: they were already processed once. */
  repeatedTo: number;
  /** Offset of the first unprocessed record. */
  next: number;
  /** The last committed offset, or −1. */
  committed: number;
  /** The partition's end offset. */
  end: number;
  /** Timestamp of the last processed record in Unix ms. Initially the time of assignment. */
  lastMs: number;
}

/** The origin of the records being written. */
interface Origin {
  readonly batch: KafkaBatch;
  readonly part: number;
  readonly isRepeated: boolean;
}

export class PartitionReader {
  readonly counters = { messages: 0, messages_missed: 0, messages_refused: 0, points_tx: 0 };
  readonly #options: PartitionReaderOptions;
  readonly #writeMessages: MessageWriter;
  readonly #partitions = new Map<string, Partition>();
  #cancelCommit: Cancel | undefined;
  /** When this member last began to consume, in Unix ms. */
  #openedMs = Number.POSITIVE_INFINITY;
  /** Allocates partition IDs that are unique within the process. */
  static #parts = 0;

  constructor(options: PartitionReaderOptions) {
    this.#options = options;
    this.#writeMessages = messageWriter(options.engine, options.format);
  }

  /** Call it before joining the group. */
  open(): void {
    this.#openedMs = this.#options.clock.now().ms;
  }

  /** Registers a newly assigned partition and returns the offset to start from. */
  async begin(assigned: AssignedPartition): Promise<number> {
    const { topic, partition, committed, note, start, end } = assigned;
    this.lost(assigned);
    // A committed offset beyond the end means that the topic was recreated, so read it from the
    // start.
    const goOn = committed !== undefined && committed > end ? start : committed;
    if (goOn !== undefined) this.#reportMissed(assigned, goOn);
    const repeatedTo = Math.max(start, goOn ?? end);
    const held: Partition = {
      part: ++PartitionReader.#parts,
      marks: new RewindMarks(),
      repeatedTo,
      topic,
      partition,
      next: Math.min(repeatedTo, Math.max(start, decodeMetadata(note) ?? repeatedTo)),
      end,
      lastMs: this.#options.clock.now().ms,
      // Nothing is committed until the start is known.
      committed: committed ?? repeatedTo,
    };
    this.#partitions.set(keyOf(assigned), held);
    if (committed === undefined) {
      if (await this.#readsWhole(assigned)) held.next = held.repeatedTo = start;
      // Commit the start soon, so that a member that takes over starts there too.
      held.committed = -1;
    }
    this.#commitSoon();
    return held.next;
  }

  /**
   * `newest` skips the records from before the member began to consume. A partition or topic that
   * was created later has none, and its first records arrive before the group notices it.
   */
  async #readsWhole({ start, end, offsetAt }: AssignedPartition): Promise<boolean> {
    const { begin, clock } = this.#options;
    if (begin === "oldest" || start === end) return true;
    const sinceMs = Math.max(this.#openedMs, clock.now().ms - KAFKA_NEW_PARTITION_MS);
    return Number.isFinite(sinceMs) && (await offsetAt(sinceMs)) === start;
  }

  /** Returns where to continue in a partition that does not contain the next offset. */
  async skipTo(range: AssignedPartition): Promise<number> {
    const held = this.#partitions.get(keyOf(range));
    if (held === undefined) return this.begin(range);
    if (held.next > range.end) {
      // The topic was recreated or truncated, so offsets do not show what has been read.
      held.next = held.repeatedTo = await range.offsetAt(held.lastMs);
      held.marks = new RewindMarks();
    } else {
      this.#reportMissed(range, Math.max(held.next, held.repeatedTo));
      held.next = Math.max(held.next, range.start);
    }
    held.end = range.end;
    this.#commitSoon();
    return held.next;
  }

  #reportMissed({ topic, partition, start }: AssignedPartition, unread: number): void {
    if (unread >= start) return;
    const records = start - unread;
    this.counters.messages_missed += records;
    this.#options.log.warn("Kafka deleted records before they were read; raise retention.ms", {
      topic,
      partition,
      records,
    });
  }

  position(partition: TopicPartition): number {
    return this.#partitions.get(keyOf(partition))?.next ?? 0;
  }

  lost(partition: TopicPartition): void {
    const key = keyOf(partition);
    const known = this.#partitions.get(key);
    if (known === undefined) return;
    this.#partitions.delete(key);
    this.#options.engine.forget(known.part);
  }

  loseAll(): void {
    for (const partition of [...this.#partitions.values()]) this.lost(partition);
  }

  reaches(partition: TopicPartition, end: number): void {
    const known = this.#partitions.get(keyOf(partition));
    if (known !== undefined) known.end = Math.max(known.end, end);
  }

  progress(): readonly PartitionProgress[] {
    const now = this.#options.clock.now().ms;
    return [...this.#partitions.values()].map(({ topic, partition, next, end, lastMs }) => {
      const lag = Math.max(0, end - next);
      const behindMs = lag === 0 ? 0 : Math.max(0, now - lastMs);
      return { topic, partition, lag, behindMs };
    });
  }

  /** Processes a batch. Rejects if its alerts cannot be persisted or the group rebalances. */
  async take(batch: KafkaBatch): Promise<void> {
    const held = this.#partitions.get(keyOf(batch));
    if (held === undefined) return;
    held.end = batch.end;
    const isHeld = (): boolean => this.#partitions.get(keyOf(batch)) === held;
    const records = batch.records.filter(({ offset }) => offset >= held.next);
    for (const run of runsOf(records, held.repeatedTo)) {
      for (const { offset, timeMs } of run) held.marks.add(offset, timeMs);
      const isRepeated = (run[0]?.offset ?? 0) < held.repeatedTo;
      await this.#write(run, { batch, part: held.part, isRepeated });
      const last = run.at(-1);
      if (last === undefined) return;
      if (!isHeld()) {
        // The partition was revoked during the write, so drop the state that these points created.
        this.#options.engine.forget(held.part);
        return;
      }
      held.next = last.offset + 1;
      held.lastMs = last.timeMs;
      this.counters.messages += run.length;
      this.#commitSoon();
      await batch.heartbeat();
    }
    held.next = Math.max(held.next, batch.next);
    this.#commitSoon();
  }

  /** Commits the offsets of all partitions that have advanced. */
  async commit(): Promise<void> {
    this.#cancelCommit?.();
    this.#cancelCommit = undefined;
    const due = [...this.#partitions.values()].filter(
      ({ next, committed, repeatedTo }) => next !== committed && next >= repeatedTo,
    );
    const { db, rp, engine } = this.#options;
    const memoryMs = due.length === 0 ? 0 : engine.memoryMs({ db, rp });
    const commits = due.map(({ topic, partition, next, lastMs, marks }) => ({
      topic,
      partition,
      offset: next,
      note: encodeMetadata(marks.at(lastMs - memoryMs) ?? next),
    }));
    if (commits.length === 0) return;
    await this.#options.commit(commits);
    for (const [i, one] of due.entries()) one.committed = commits[i]?.offset ?? one.committed;
  }

  #commitSoon(): void {
    this.#cancelCommit ??= this.#options.clock.after(KAFKA_COMMIT_MS, () => {
      this.#cancelCommit = undefined;
      // Commits fail during a rebalance. The next commit supersedes this one.
      this.commit().catch(() => this.#commitSoon());
    });
  }

  async #write(run: readonly KafkaRecord[], { batch, part, isRepeated }: Origin): Promise<void> {
    const { db, rp, clock } = this.#options;
    const { topic } = batch;
    const messages = run.map(({ value, timeMs }) => ({ topic, value, timeMs }));
    for (;;) {
      const outcome = await this.#writeMessages(messages, { db, rp, part, isRepeated });
      if (outcome.kind === "written") {
        this.counters.points_tx += outcome.points;
        const { refused } = outcome;
        if (refused === undefined) return;
        this.#reject(batch, refused.count, run[refused.first]?.offset, refused.errors[0]);
        return;
      }
      if (outcome.kind === "malformed") {
        this.#reject(batch, run.length, run[0]?.offset, outcome.errors[0]);
        return;
      }
      await new Promise<void>((resolve) => void clock.after(OVERLOAD_PAUSE_MS, resolve));
      await batch.heartbeat();
    }
  }

  /** Counts all rejected messages but logs only the first, because senders repeat their errors. */
  #reject({ topic, partition }: TopicPartition, count: number, offset = 0, err = ""): void {
    const isFirst = this.counters.messages_refused === 0;
    this.counters.messages_refused += count;
    if (!isFirst) return;
    const where = { topic, partition, offset };
    this.#options.log.warn("message rejected; further rejections are only counted", {
      ...where,
      err,
    });
  }
}

/** Encodes the rewind offset as commit metadata. */
const encodeMetadata = (offset: number): string => JSON.stringify({ from: offset });

function decodeMetadata(note: string): number | undefined {
  const [, from] = /^\{"from":(\d{1,15})\}$/.exec(note) ?? [];
  return from === undefined ? undefined : Number(from);
}

/** Splits records into runs of limited size. No run crosses the offset `border`. */
function* runsOf(
  records: readonly KafkaRecord[],
  border: number,
): Generator<readonly KafkaRecord[]> {
  let run: KafkaRecord[] = [];
  let size = 0;
  for (const record of records) {
    if (record.offset >= border && (run[0]?.offset ?? border) < border) {
      yield run;
      run = [];
      size = 0;
    }
    run.push(record);
    size += record.value.length;
    if (size < KAFKA_WRITE_BYTES) continue;
    yield run;
    run = [];
    size = 0;
  }
  if (run.length > 0) yield run;
}
