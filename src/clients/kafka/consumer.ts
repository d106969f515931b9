/**
 * A Kafka consumer that reads topics as a member of a consumer group.
 *
 * For each newly assigned partition, the caller receives the committed offset and its metadata, and
 * chooses where to start. A partition that stays assigned across a rebalance continues without a
 * gap. Offsets are committed only by `commit`. After a fatal error, the consumer restarts until it
 * is closed.
 */

import type { Cluster, Consumer, EachBatchPayload, Kafka, PartitionAssigner } from "kafkajs";
import type { Cancel, Clock } from "#lib/clock.ts";
import { KAFKA_FETCH_BYTES, KAFKA_PARTITION_FETCH_BYTES } from "../limits.ts";
import { kafkaErrorText } from "./error-hints.ts";
import { type AssignedPartition, fetchBoundaryOffsets, fetchOffsets } from "./offsets.ts";
import { type KafkaCluster, kafkaOptions } from "./options.ts";
import { PartialResponses } from "./partial-responses.ts";
import { batchOf, type KafkaBatch } from "./records.ts";
import { keyOf, stickyAssigner, type TopicPartition } from "./sticky-assigner.ts";

export interface Commit extends TopicPartition {
  readonly offset: number;
  readonly note: string;
}

export interface KafkaConsumerOptions {
  readonly cluster: KafkaCluster;
  readonly group: string;
  readonly topics: readonly string[];
  readonly clock: Clock;
  /** The group's session timeout. */
  readonly sessionMs: number;
  /** Called when a partition is assigned. Returns the offset to start from. */
  onAssigned(partition: AssignedPartition): Promise<number>;
  /** Called when the partition does not contain the next offset. Returns where to continue. */
  onOutOfRange(partition: AssignedPartition): Promise<number>;
  /** Returns the offset at which to resume a partition that stays assigned after a rebalance. */
  position(partition: TopicPartition): number;
  /** Called when a partition is revoked. */
  onRevoked(partition: TopicPartition): void;
  /** Called when a rebalance starts, which is the last chance to commit. */
  onRebalance(): void;
  /**
   * Processes a batch. Batches of one partition are sequential. If it rejects, reading restarts at
   * the offset that `onAssigned` returns.
   */
  onBatch(batch: KafkaBatch): Promise<void>;
  /** Reports a partition's end offset periodically, even while nothing is consumed. */
  onEndOffset(partition: TopicPartition, end: number): void;
  /** Reports the consumer's current error, or `undefined` if it is healthy. */
  onStatus(problem: string | undefined): void;
  /**
   * Reports an error that affects only one topic or partition, or `undefined` when it has cleared.
   */
  onPartitionError(topic: string, partition: number | undefined, problem: string | undefined): void;
}

const HEARTBEAT_MS = 1_000;
/** Time that members have to finish their current batches during a rebalance. */
const REBALANCE_MS = 30_000;
/** Maximum wait of a fetch request when no records are available. */
const POLL_MS = 500;
/** Delay before a restart or a failed offset lookup is retried. */
const RETRY_MS = 2_000;
/** Interval for polling the end offsets of partitions. */
const END_OFFSETS_MS = 5_000;
/** Metadata refresh interval, which determines how soon new topics and partitions are consumed. */
const METADATA_MS = 5_000;
/** How long a partition is paused after a fetch error. */
const UNREADABLE_MS = 10_000;
/** Timeout for committing and leaving the group on close. */
const LEAVE_MS = 5_000;
/** Retry policy of kafkajs for connecting. It is short so that problems are reported quickly. */
const CONNECT_RETRY = { retries: 4, initialRetryTime: 100, maxRetryTime: 1_000 };
/** Retry policy once in the group. It is longer because a restart triggers a rebalance. */
const GROUP_RETRY = { retries: 8, initialRetryTime: 100, maxRetryTime: 2_000 };

interface Assignment extends TopicPartition {
  isPositioned: boolean;
  isOutOfRange?: boolean;
}

export class KafkaConsumer {
  readonly #options: KafkaConsumerOptions;
  readonly #responses: PartialResponses;
  #consumer: Consumer | undefined;
  /** The consumer's broker connections, used for offset lookups. */
  #cluster: Cluster | undefined;
  #member = "";
  #assigned = new Map<string, Assignment>();
  #processing = new Set<Promise<void>>();
  #cancelRetry: Cancel = () => {};
  #cancelEndOffsets: Cancel = () => {};
  /**
   * Set by the first batch. Preferred to `commitOffsets`, which retries even after the partition
   * has moved to another member.
   */
  #commitNow: EachBatchPayload["commitOffsetsIfNecessary"] | undefined;
  #isClosing = false;

  constructor(options: KafkaConsumerOptions) {
    this.#options = options;
    this.#responses = new PartialResponses({
      clock: options.clock,
      onError: (topic, partition, problem) => options.onPartitionError(topic, partition, problem),
      onUnreadable: (partition) => this.#pauseTemporarily(partition),
      onOutOfRange: (partition) => this.#reposition(partition),
    });
  }

  /** Starts connecting in the background. Rejects if the TLS files cannot be read. */
  async open(): Promise<void> {
    const { cluster, clock } = this.#options;
    const options = await kafkaOptions(cluster, clock);
    // Load kafkajs lazily, because it slows startup and most servers do not use Kafka.
    const [{ Kafka }, { addCodecs }] = await Promise.all([
      import("./kafkajs-patches.ts"),
      import("./codecs.ts"),
    ]);
    addCodecs();
    void this.#run(new Kafka({ ...options, retry: CONNECT_RETRY }));
  }

  /** Rejects if the commit fails. The caller may retry or ignore that. */
  async commit(commits: readonly Commit[]): Promise<void> {
    const assigned = commits.filter((one) => this.#assigned.get(keyOf(one))?.isPositioned === true);
    if (assigned.length === 0) return;
    const offsets = assigned.map(({ topic, partition, offset, note }) => ({
      topic,
      partition,
      offset: String(offset),
      metadata: note,
    }));
    if (this.#commitNow === undefined) {
      await this.#consumer?.commitOffsets(offsets);
      return;
    }
    const topics = Map.groupBy(offsets, ({ topic }) => topic);
    await this.#commitNow({
      topics: [...topics].map(([topic, partitions]) => ({ topic, partitions })),
    });
  }

  /** Waits for the batches in progress, calls `commit`, and leaves the group. */
  async close(commit: () => Promise<void>): Promise<void> {
    this.#isClosing = true;
    this.#cancelRetry();
    this.#cancelEndOffsets();
    await Promise.allSettled(this.#processing);
    const { promise: late, resolve } = Promise.withResolvers<void>();
    const cancel = this.#options.clock.after(LEAVE_MS, resolve);
    const leave = commit()
      .catch(() => {})
      .then(() => this.#disconnect());
    await Promise.race([leave, late]);
    cancel();
  }

  async #run(kafka: Kafka): Promise<void> {
    const assigner = await stickyAssigner(() => [...this.#assigned.values()]);
    let consumer: Consumer | undefined;
    try {
      consumer = this.#make(kafka, assigner);
      this.#consumer = consumer;
      await consumer.connect();
      await consumer.subscribe({ topics: [...this.#options.topics], fromBeginning: true });
      await consumer.run({
        autoCommit: false,
        eachBatchAutoResolve: false,
        partitionsConsumedConcurrently: CONCURRENT,
        eachBatch: (payload) => this.#processBatch(payload),
      });
      this.#pollEndOffsets(consumer);
    } catch (error) {
      if (this.#consumer === consumer) this.#restart(kafka, error);
    }
  }

  #make(kafka: Kafka, assigner: PartitionAssigner): Consumer {
    const { group, sessionMs } = this.#options;
    const consumer = kafka.consumer({
      groupId: group,
      partitionAssigners: [
        (parts) => {
          this.#cluster = parts.cluster;
          this.#responses.guard(parts.cluster);
          return assigner(parts);
        },
      ],
      metadataMaxAge: METADATA_MS,
      sessionTimeout: sessionMs,
      heartbeatInterval: HEARTBEAT_MS,
      rebalanceTimeout: REBALANCE_MS,
      maxWaitTimeInMs: POLL_MS,
      maxBytesPerPartition: KAFKA_PARTITION_FETCH_BYTES,
      maxBytes: KAFKA_FETCH_BYTES,
      allowAutoTopicCreation: false,
      retry: { ...GROUP_RETRY, restartOnFailure: () => Promise.resolve(false) },
    });
    const { GROUP_JOIN, REBALANCING, CRASH } = consumer.events;
    consumer.on(GROUP_JOIN, ({ payload }) => {
      if (this.#consumer === consumer) this.#joined(payload.memberId, payload.memberAssignment);
    });
    consumer.on(REBALANCING, () => this.#options.onRebalance());
    consumer.on(CRASH, ({ payload }) => {
      if (this.#consumer === consumer) this.#restart(kafka, payload.error);
    });
    return consumer;
  }

  /** Releases all partitions and restarts the consumer after a delay. */
  #restart(kafka: Kafka, error: unknown): void {
    if (this.#isClosing) return;
    this.#options.onStatus(kafkaErrorText(error));
    this.#cancelEndOffsets();
    this.#replaceAssignments(new Map());
    void this.#disconnect();
    this.#cancelRetry = this.#options.clock.after(RETRY_MS, () => void this.#run(kafka));
  }

  async #disconnect(): Promise<void> {
    const consumer = this.#consumer;
    this.#consumer = undefined;
    this.#cluster = undefined;
    this.#commitNow = undefined;
    await consumer?.disconnect().catch(() => {});
  }

  #joined(member: string, assignment: Readonly<Record<string, readonly number[]>>): void {
    const isKnown = member === this.#member;
    this.#member = member;
    const assigned = new Map<string, Assignment>();
    for (const [topic, partitions] of Object.entries(assignment)) {
      for (const partition of partitions) {
        const key = keyOf({ topic, partition });
        const known = isKnown ? this.#assigned.get(key) : undefined;
        assigned.set(key, known ?? { topic, partition, isPositioned: false });
      }
    }
    this.#replaceAssignments(assigned);
    if (assigned.size === 0) this.#options.onStatus(undefined);
    for (const one of assigned.values()) {
      if (one.isPositioned) this.#seek(one, this.#options.position(one));
    }
    this.#position([...assigned.values()].filter(({ isPositioned }) => !isPositioned));
  }

  #replaceAssignments(assigned: Map<string, Assignment>): void {
    const before = this.#assigned;
    this.#assigned = assigned;
    for (const [key, one] of before) if (assigned.get(key) !== one) this.#options.onRevoked(one);
  }

  /** Pauses the partitions until their start offsets are known. */
  #position(partitions: readonly Assignment[]): void {
    for (const one of partitions) this.#pause(one);
    for (const [topic, own] of Map.groupBy(partitions, (one) => one.topic)) {
      void this.#positionTopic(topic, own);
    }
  }

  #reposition(partition: TopicPartition): void {
    const assigned = this.#assigned.get(keyOf(partition));
    if (assigned?.isPositioned !== true) return;
    assigned.isOutOfRange = true;
    this.#position([assigned]);
  }

  #pause(one: Assignment): void {
    one.isPositioned = false;
    this.#consumer?.pause([{ topic: one.topic, partitions: [one.partition] }]);
  }

  async #positionTopic(topic: string, partitions: readonly Assignment[]): Promise<void> {
    const [consumer, cluster] = [this.#consumer, this.#cluster];
    if (consumer === undefined || cluster === undefined) return;
    const numbers = partitions.map(({ partition }) => partition);
    const isCurrent = (one: Assignment): boolean =>
      this.#isAssigned(one) && !one.isPositioned && this.#consumer === consumer;
    try {
      const offsets = await fetchOffsets(cluster, this.#options.group, topic, numbers);
      for (const [i, offset] of offsets.entries()) {
        const one = partitions[i];
        if (one === undefined || !isCurrent(one)) continue;
        const next = await (one.isOutOfRange
          ? this.#options.onOutOfRange(offset)
          : this.#options.onAssigned(offset));
        if (!isCurrent(one)) continue;
        this.#seek(one, next);
        one.isPositioned = true;
        one.isOutOfRange = false;
        consumer.resume([{ topic, partitions: [one.partition] }]);
      }
      if (this.#consumer === consumer) this.#options.onStatus(undefined);
    } catch (error) {
      this.#options.onStatus(kafkaErrorText(error));
      this.#positionLater(partitions);
    }
  }

  #positionLater(partitions: readonly Assignment[]): void {
    const consumer = this.#consumer;
    this.#options.clock.after(RETRY_MS, () => {
      const left = partitions.filter((one) => this.#isAssigned(one) && !one.isPositioned);
      if (this.#consumer === consumer && !this.#isClosing) this.#position(left);
    });
  }

  /** Pauses a partition for `UNREADABLE_MS`, then resumes at the same offset. */
  #pauseTemporarily({ topic, partition }: TopicPartition): void {
    const consumer = this.#consumer;
    const assigned = this.#assigned.get(keyOf({ topic, partition }));
    const target = [{ topic, partitions: [partition] }];
    consumer?.pause(target);
    this.#options.clock.after(UNREADABLE_MS, () => {
      const isSame =
        this.#consumer === consumer && this.#assigned.get(keyOf({ topic, partition })) === assigned;
      if (isSame && assigned?.isPositioned === true) consumer?.resume(target);
    });
  }

  #isAssigned(one: Assignment): boolean {
    return this.#assigned.get(keyOf(one)) === one;
  }

  #seek({ topic, partition }: TopicPartition, offset: number): void {
    this.#consumer?.seek({ topic, partition, offset: String(offset) });
  }

  async #processBatch(payload: EachBatchPayload): Promise<void> {
    const { batch, heartbeat, isStale, resolveOffset } = payload;
    const { topic, partition } = batch;
    const assigned = this.#assigned.get(keyOf({ topic, partition }));
    if (assigned?.isPositioned !== true || isStale() || this.#isClosing) return;
    this.#commitNow = payload.commitOffsetsIfNecessary;
    // Distinguish heartbeat errors from errors in processing the batch.
    let groupError: unknown;
    const alive = (): Promise<void> =>
      heartbeat().catch((error: unknown) => {
        groupError = error;
        throw error;
      });
    const processing = this.#options.onBatch(batchOf(batch, alive));
    this.#processing.add(processing);
    try {
      await processing;
      resolveOffset(batch.lastOffset());
    } catch (error) {
      if (groupError !== undefined) throw groupError;
      this.#options.onStatus(kafkaErrorText(error));
      this.#pause(assigned);
      this.#positionLater([assigned]);
    } finally {
      this.#processing.delete(processing);
    }
  }

  #pollEndOffsets(consumer: Consumer): void {
    this.#cancelEndOffsets = this.#options.clock.after(END_OFFSETS_MS, async () => {
      for (const [topic, own] of Map.groupBy(this.#assigned.values(), (one) => one.topic)) {
        const numbers = own.map(({ partition }) => partition);
        const cluster = this.#cluster;
        const ends =
          cluster && (await fetchBoundaryOffsets(cluster, topic, numbers, false).catch(() => []));
        for (const [partition, end] of ends ?? [])
          this.#options.onEndOffset({ topic, partition }, end);
      }
      if (this.#consumer === consumer && !this.#isClosing) this.#pollEndOffsets(consumer);
    });
  }
}

/**
 * Number of partitions processed concurrently, so that one batch can be evaluated while another's
 * alerts are being persisted.
 */
const CONCURRENT = 4;
