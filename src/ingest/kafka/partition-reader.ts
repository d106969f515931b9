/**
 * Reads points from the partitions of Kafka that this member has in its group.
 *
 * Records are committed when their points are processed and the alerts that they raised are safe, never before. While the
 * engine is behind, no more records are requested: Kafka keeps them.
 *
 * Each commit has a note with the place where the points begin that tasks remember. A member that takes over the
 * partition begins there. Points before the committed place have raised their alerts, and raise none again. Later points
 * may also have raised theirs: such alerts are recognized and not sent twice.
 */

import type { Commit } from "#clients/kafka/consumer.ts";
import type { AssignedPartition } from "#clients/kafka/offsets.ts";
import type { KafkaBatch, KafkaRecord } from "#clients/kafka/records.ts";
import { keyOf, type TopicPartition } from "#clients/kafka/sticky-assigner.ts";
import type { DividedEngine } from "#engine/ports.ts";
import type { Cancel, Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import { KAFKA_COMMIT_MS, KAFKA_WRITE_BYTES, OVERLOAD_PAUSE_MS } from "../limits.ts";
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
  /** Where a group begins that has read nothing yet. */
  readonly begin: "oldest" | "newest";
  readonly clock: Clock;
  readonly log: Log;
  readonly engine: DividedEngine;
  readonly commit: (commits: readonly Commit[]) => Promise<void>;
}

/** The progress of reading a partition. */
export interface PartitionProgress extends TopicPartition {
  /** Records that wait. */
  readonly lag: number;
  /** Since the last one that was processed was written, while others wait, ms. */
  readonly behindMs: number;
}

interface Partition extends TopicPartition {
  /** Its number for the engine. */
  readonly part: number;
  readonly marks: RewindMarks;
  /** Records before this place were processed by the member that read them first. */
  readonly repeatedTo: number;
  /** The first record that was not processed. */
  next: number;
  /** The place that the group knows: `next` at the last commit; -1 = none. */
  committed: number;
  /** Behind the last record that is there. */
  end: number;
  /** When the last one that was processed was written, ms since 1970; before the first one, when reading began. */
  lastMs: number;
}

/** Where records in hand come from. */
interface Origin {
  readonly batch: KafkaBatch;
  readonly part: number;
  readonly isRepeated: boolean;
}

export class PartitionReader {
  readonly counters = { messages: 0, messages_refused: 0, points_tx: 0 };
  readonly #options: PartitionReaderOptions;
  readonly #writeMessages: MessageWriter;
  readonly #partitions = new Map<string, Partition>();
  #cancelCommit: Cancel | undefined;
  /** Of all readers of this process. */
  static #parts = 0;

  constructor(options: PartitionReaderOptions) {
    this.#options = options;
    this.#writeMessages = messageWriter(options.engine, options.format);
  }

  /** A partition comes here; returns where reading it begins. */
  begin({ topic, partition, committed, note, start, end }: AssignedPartition): number {
    const first = this.#options.begin === "newest" ? end : start;
    // A topic that was deleted and made again counts from 0, and all in it is new.
    const goOn = committed !== undefined && committed > end ? start : committed;
    const repeatedTo = Math.max(start, goOn ?? first);
    const next = Math.min(repeatedTo, Math.max(start, readNote(note) ?? repeatedTo));
    this.lost({ topic, partition });
    this.#partitions.set(keyOf({ topic, partition }), {
      part: ++PartitionReader.#parts,
      marks: new RewindMarks(),
      repeatedTo,
      topic,
      partition,
      next,
      end,
      lastMs: this.#options.clock.now().ms,
      // Without a committed place, the first one is committed soon: a member that takes over must begin there, too.
      committed: committed ?? -1,
    });
    this.#commitSoon();
    return next;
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

  /** Rejects when the alerts of its points are not safe, or when the partition moves. */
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
        // These points came after the rest of the partition was forgotten.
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

  /** Commits to the group how far everything was read. */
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
      note: noteOf(marks.at(lastMs - memoryMs) ?? next),
    }));
    if (commits.length === 0) return;
    await this.#options.commit(commits);
    for (const [i, one] of due.entries()) one.committed = commits[i]?.offset ?? one.committed;
  }

  #commitSoon(): void {
    this.#cancelCommit ??= this.#options.clock.after(KAFKA_COMMIT_MS, () => {
      this.#cancelCommit = undefined;
      // While the group changes it takes nothing; the next one says the same and more.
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
        this.#refuse(batch, refused.count, run[refused.first]?.offset, refused.errors[0]);
        return;
      }
      if (outcome.kind === "malformed") {
        this.#refuse(batch, run.length, run[0]?.offset, outcome.errors[0]);
        return;
      }
      await new Promise<void>((resolve) => void clock.after(OVERLOAD_PAUSE_MS, resolve));
      await batch.heartbeat();
    }
  }

  /** Senders repeat their mistakes: only the first one is logged, all are counted. */
  #refuse({ topic, partition }: TopicPartition, count: number, offset = 0, err = ""): void {
    const isFirst = this.counters.messages_refused === 0;
    this.counters.messages_refused += count;
    if (!isFirst) return;
    const where = { topic, partition, offset };
    this.#options.log.warn("a message is refused, further ones are counted", { ...where, err });
  }
}

/** Beside what is committed: where reading begins for who takes over. */
const noteOf = (offset: number): string => JSON.stringify({ from: offset });

function readNote(note: string): number | undefined {
  const [, from] = /^\{"from":(\d{1,15})\}$/.exec(note) ?? [];
  return from === undefined ? undefined : Number(from);
}

/** Records that go to the engine together; none before `border` with one behind it. */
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
