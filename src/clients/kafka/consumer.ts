/**
 * Reads topics as a member of a consumer group: the group gives each member its partitions, and takes them away.
 *
 * For each partition that comes here, the caller gets the committed offset with the note beside it, and decides where to go on. A
 * partition that stays here when others come and go is read on without a gap. Only `commit` commits. When the connection or the
 * group is lost for good, everything begins anew, for as long as the consumer is open.
 */

import type { Cluster, Consumer, EachBatchPayload, Kafka, PartitionAssigner } from "kafkajs";
import type { Cancel, Clock } from "#lib/clock.ts";
import { KAFKA_FETCH_BYTES, KAFKA_PARTITION_FETCH_BYTES } from "../limits.ts";
import { kafkaTroubleText } from "./error-hints.ts";
import { type AssignedPartition, placesOf, reachOf } from "./offsets.ts";
import { type KafkaCluster, kafkaOptions } from "./options.ts";
import { PartialAnswers } from "./partial-responses.ts";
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
  /** A member that says nothing for so long has lost its partitions, ms. */
  readonly sessionMs: number;
  /** A partition comes here; returns the offset to read from. */
  begin(partition: AssignedPartition): number;
  /** Where reading a partition goes on, after the group has changed. */
  position(partition: TopicPartition): number;
  /** A partition is read by others from now on. */
  lost(partition: TopicPartition): void;
  /** The group is changing: what is to be committed should be now. */
  changing(): void;
  /** Batches of a partition come one after the other. What rejects comes again, from where `begin` says. */
  take(batch: KafkaBatch): Promise<void>;
  /** Takes the end of a partition; called now and then, also while nothing is read. */
  reaches(partition: TopicPartition, end: number): void;
  /** It works, or why it does not. */
  state(problem: string | undefined): void;
  /** A topic, or one partition of it, is not read while the others are, and why; or it is again (`undefined`). */
  trouble(topic: string, partition: number | undefined, problem: string | undefined): void;
}

const HEARTBEAT_MS = 1_000;
/** When others come or go, everybody has so long to end what is in hand. */
const REBALANCE_MS = 30_000;
/** A request for records is answered after this when there are none. */
const POLL_MS = 500;
/** Between attempts to begin, and to learn where partitions stand. */
const RETRY_MS = 2_000;
/** Between looks how far partitions reach. */
const REACH_MS = 5_000;
/** Between looks which topics and partitions there are: what was missing is read from then on. */
const METADATA_MS = 5_000;
/** The time for which a partition that gives no records is left alone, ms. */
const UNREADABLE_MS = 10_000;
/** Taking leave may last so long. */
const LEAVE_MS = 5_000;
/** The library's retries until everything begins anew. To connect: few, because people want to learn of problems soon. */
const CONNECT = { retries: 4, initialRetryTime: 100, maxRetryTime: 1_000 };
/** To go on in the group: more, because beginning anew costs more there. */
const GO_ON = { retries: 8, initialRetryTime: 100, maxRetryTime: 2_000 };

interface Held extends TopicPartition {
  isPlaced: boolean;
}

export class KafkaConsumer {
  readonly #options: KafkaConsumerOptions;
  readonly #answers: PartialAnswers;
  #consumer: Consumer | undefined;
  /** The consumer's connections to the brokers, for questions about partitions. */
  #cluster: Cluster | undefined;
  #member = "";
  #held = new Map<string, Held>();
  #taking = new Set<Promise<void>>();
  #cancelRetry: Cancel = () => {};
  #cancelReach: Cancel = () => {};
  /** Known with the first batch. The other way to commit tries again by itself, also when others have gone on by then. */
  #commitNow: EachBatchPayload["commitOffsetsIfNecessary"] | undefined;
  #isClosing = false;

  constructor(options: KafkaConsumerOptions) {
    this.#options = options;
    this.#answers = new PartialAnswers({
      clock: options.clock,
      trouble: (topic, partition, problem) => options.trouble(topic, partition, problem),
      unreadable: (partition) => this.#leaveAlone(partition),
    });
  }

  /** Resolves when it tries to connect. Rejects for files that cannot be read. */
  async open(): Promise<void> {
    const { cluster, clock } = this.#options;
    const options = await kafkaOptions(cluster, clock);
    // Most daemons read no Kafka, and a start has no time for its library.
    const [{ Kafka }, { addCodecs }] = await Promise.all([
      import("./kafkajs-patches.ts"),
      import("./codecs.ts"),
    ]);
    addCodecs();
    void this.#run(new Kafka({ ...options, retry: CONNECT }));
  }

  /** Rejects when the group did not take it; that may be tried again, or left. */
  async commit(commits: readonly Commit[]): Promise<void> {
    const held = commits.filter((one) => this.#held.get(keyOf(one))?.isPlaced === true);
    if (held.length === 0) return;
    const offsets = held.map(({ topic, partition, offset, note }) => ({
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

  /** Ends what is in hand, has the caller commit, and leaves the group. */
  async close(commit: () => Promise<void>): Promise<void> {
    this.#isClosing = true;
    this.#cancelRetry();
    this.#cancelReach();
    await Promise.allSettled(this.#taking);
    const { promise: late, resolve } = Promise.withResolvers<void>();
    const cancel = this.#options.clock.after(LEAVE_MS, resolve);
    const leave = commit()
      .catch(() => {})
      .then(() => this.#disconnect());
    await Promise.race([leave, late]);
    cancel();
  }

  async #run(kafka: Kafka): Promise<void> {
    const assigner = await stickyAssigner(() => [...this.#held.values()]);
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
        eachBatch: (payload) => this.#take(payload),
      });
      this.#watch(consumer);
    } catch (error) {
      if (this.#consumer === consumer) this.#again(kafka, error);
    }
  }

  #make(kafka: Kafka, assigner: PartitionAssigner): Consumer {
    const { group, sessionMs } = this.#options;
    const consumer = kafka.consumer({
      groupId: group,
      partitionAssigners: [
        (parts) => {
          this.#cluster = parts.cluster;
          this.#answers.guard(parts.cluster);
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
      retry: { ...GO_ON, restartOnFailure: () => Promise.resolve(false) },
    });
    const { GROUP_JOIN, REBALANCING, CRASH } = consumer.events;
    consumer.on(GROUP_JOIN, ({ payload }) => {
      if (this.#consumer === consumer) this.#joined(payload.memberId, payload.memberAssignment);
    });
    consumer.on(REBALANCING, () => this.#options.changing());
    consumer.on(CRASH, ({ payload }) => {
      if (this.#consumer === consumer) this.#again(kafka, payload.error);
    });
    return consumer;
  }

  /** Gives up all partitions, and begins anew after a pause. */
  #again(kafka: Kafka, error: unknown): void {
    if (this.#isClosing) return;
    this.#options.state(kafkaTroubleText(error));
    this.#cancelReach();
    this.#letGo(new Map());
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
    const held = new Map<string, Held>();
    for (const [topic, partitions] of Object.entries(assignment)) {
      for (const partition of partitions) {
        const key = keyOf({ topic, partition });
        const known = isKnown ? this.#held.get(key) : undefined;
        held.set(key, known ?? { topic, partition, isPlaced: false });
      }
    }
    this.#letGo(held);
    if (held.size === 0) this.#options.state(undefined);
    for (const one of held.values()) {
      if (one.isPlaced) this.#seek(one, this.#options.position(one));
    }
    this.#place([...held.values()].filter(({ isPlaced }) => !isPlaced));
  }

  #letGo(held: Map<string, Held>): void {
    const before = this.#held;
    this.#held = held;
    for (const [key, one] of before) if (held.get(key) !== one) this.#options.lost(one);
  }

  /** Nothing of them is read until it is known where to begin. */
  #place(partitions: readonly Held[]): void {
    for (const one of partitions) this.#pause(one);
    for (const [topic, own] of Map.groupBy(partitions, (one) => one.topic)) {
      void this.#placeIn(topic, own);
    }
  }

  #pause(one: Held): void {
    one.isPlaced = false;
    this.#consumer?.pause([{ topic: one.topic, partitions: [one.partition] }]);
  }

  async #placeIn(topic: string, partitions: readonly Held[]): Promise<void> {
    const [consumer, cluster] = [this.#consumer, this.#cluster];
    if (consumer === undefined || cluster === undefined) return;
    const numbers = partitions.map(({ partition }) => partition);
    try {
      const places = await placesOf(cluster, this.#options.group, topic, numbers);
      for (const [i, place] of places.entries()) {
        const one = partitions[i];
        if (one === undefined || !this.#isHeld(one) || this.#consumer !== consumer) continue;
        this.#seek(one, this.#options.begin(place));
        one.isPlaced = true;
        consumer.resume([{ topic, partitions: [one.partition] }]);
      }
      if (this.#consumer === consumer) this.#options.state(undefined);
    } catch (error) {
      this.#options.state(kafkaTroubleText(error));
      this.#placeLater(partitions);
    }
  }

  #placeLater(partitions: readonly Held[]): void {
    const consumer = this.#consumer;
    this.#options.clock.after(RETRY_MS, () => {
      const left = partitions.filter((one) => this.#isHeld(one));
      if (this.#consumer === consumer && !this.#isClosing) this.#place(left);
    });
  }

  /** Reading goes on at the same place later. */
  #leaveAlone({ topic, partition }: TopicPartition): void {
    const consumer = this.#consumer;
    const held = this.#held.get(keyOf({ topic, partition }));
    const place = [{ topic, partitions: [partition] }];
    consumer?.pause(place);
    this.#options.clock.after(UNREADABLE_MS, () => {
      const isSame =
        this.#consumer === consumer && this.#held.get(keyOf({ topic, partition })) === held;
      if (isSame && held?.isPlaced === true) consumer?.resume(place);
    });
  }

  #isHeld(one: Held): boolean {
    return this.#held.get(keyOf(one)) === one;
  }

  #seek({ topic, partition }: TopicPartition, offset: number): void {
    this.#consumer?.seek({ topic, partition, offset: String(offset) });
  }

  async #take(payload: EachBatchPayload): Promise<void> {
    const { batch, heartbeat, isStale, resolveOffset } = payload;
    const { topic, partition } = batch;
    const held = this.#held.get(keyOf({ topic, partition }));
    if (held?.isPlaced !== true || isStale() || this.#isClosing) return;
    this.#commitNow = payload.commitOffsetsIfNecessary;
    // An error of the group must not count as an error of the batch.
    let groupError: unknown;
    const alive = (): Promise<void> =>
      heartbeat().catch((error: unknown) => {
        groupError = error;
        throw error;
      });
    const taking = this.#options.take(batchOf(batch, alive));
    this.#taking.add(taking);
    try {
      await taking;
      resolveOffset(batch.lastOffset());
    } catch (error) {
      if (groupError !== undefined) throw groupError;
      this.#options.state(kafkaTroubleText(error));
      this.#pause(held);
      this.#placeLater([held]);
    } finally {
      this.#taking.delete(taking);
    }
  }

  #watch(consumer: Consumer): void {
    this.#cancelReach = this.#options.clock.after(REACH_MS, async () => {
      for (const [topic, own] of Map.groupBy(this.#held.values(), (one) => one.topic)) {
        const numbers = own.map(({ partition }) => partition);
        const cluster = this.#cluster;
        const ends = cluster && (await reachOf(cluster, topic, numbers, false).catch(() => []));
        for (const [partition, end] of ends ?? []) this.#options.reaches({ topic, partition }, end);
      }
      if (this.#consumer === consumer && !this.#isClosing) this.#watch(consumer);
    });
  }
}

/** Batches of so many partitions are in hand at a time: while one's alerts are made safe, the next is processed. */
const CONCURRENT = 4;
