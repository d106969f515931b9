/**
 * A Kafka cluster with one consumer group, on virtual time. It has records, commits with their
 * notes, generations and session expiry. Responses wait for a paused member, as a socket's do.
 */

import type { Commit, GroupConsumer, KafkaConsumerOptions } from "#clients/kafka/consumer.ts";
import type { KafkaRecord } from "#clients/kafka/records.ts";
import { SessionLease } from "#clients/kafka/session-lease.ts";
import { assignSticky, keyOf, type TopicPartition } from "#clients/kafka/sticky-assigner.ts";
import { every } from "#lib/clock.ts";
import type { Scheduler } from "./scheduler.ts";

const LATENCY_MS = 2;
const HEARTBEAT_MS = 1_000;
const POLL_MS = 500;
const FETCH_RECORDS = 150;
/** The client gives up its partitions after retrying for this long, and then starts again. */
const RETRY_MS = 6_000;
const RESTART_MS = 2_000;

interface Member {
  readonly sessionMs: number;
  heardMs: number;
  /** Set once the member has joined the next generation. */
  joined?: { readonly owned: readonly TopicPartition[]; respond(response): void } | undefined;
}

export class SimKafka {
  /** The partitions whose fetches return nothing, by `keyOf`. */
  readonly stalled = new Set<string>();
  /** The first offset that retention has kept, by `keyOf`. It is checked only at an assignment. */
  readonly starts = new Map<string, number>();
  readonly commits = new Map<string, Commit>();
  readonly #clock: Scheduler;
  readonly #topics = new Map<string, KafkaRecord[][]>();
  readonly #members = new Map<string, Member>();
  readonly #fetches = new Set<() => void>();
  #isUp = true;
  #isRebalancing = false;
  #generation = 0;
  #lastId = 0;

  constructor(clock: Scheduler) {
    this.#clock = clock;
    const expire = (): void => {
      clock.after(250, expire);
      for (const [id, { heardMs, joined, sessionMs }] of this.#members)
        if (this.#isUp && !joined && clock.now - heardMs > sessionMs) this.leave(id);
    };
    expire();
  }

  get isUp(): boolean {
    return this.#isUp;
  }

  /** A broker that returns gives each member a whole session. */
  set isUp(isUp: boolean) {
    this.#isUp = isUp;
    for (const member of this.#members.values()) member.heardMs = this.#clock.now;
    this.#completeRebalance();
  }

  /** Creates the topic, or adds partitions to it. */
  resize(topic: string, partitions: number): void {
    const logs = this.#topics.getOrInsert(topic, []);
    while (logs.length < partitions) logs.push([]);
    this.#isRebalancing = this.#members.size > 0;
  }

  partitionCount(topic: string): number {
    return this.#topics.get(topic).length;
  }

  log({ topic, partition }: TopicPartition): KafkaRecord[] {
    return this.#topics.get(topic)[partition];
  }

  append(partition: TopicPartition, text: string, timeMs: number): void {
    const log = this.log(partition);
    log.push({ offset: log.length, value: Buffer.from(text), timeMs });
    for (const wake of this.#fetches) wake();
    this.#fetches.clear();
  }

  onAppend(wake: () => void): void {
    this.#fetches.add(wake);
  }

  join(known: string, sessionMs: number, owned, respond): void {
    const id = this.#members.has(known) ? known : `member-${++this.#lastId}`;
    this.#members.set(id, { sessionMs, heardMs: this.#clock.now, joined: { owned, respond } });
    this.#isRebalancing = true;
    this.#completeRebalance();
  }

  leave(id: string): void {
    if (!this.#members.delete(id)) return;
    this.#isRebalancing = true;
    this.#completeRebalance();
  }

  heartbeat(id: string, generation: number): void {
    this.#checkMember(id, generation).heardMs = this.#clock.now;
    if (this.#isRebalancing) throw new Error("REBALANCE_IN_PROGRESS");
  }

  commit(id: string, generation: number, commits: readonly Commit[]): void {
    this.#checkMember(id, generation);
    for (const commit of commits) this.commits.set(keyOf(commit), commit);
  }

  #checkMember(id: string, generation: number): Member {
    const member = this.#members.get(id);
    if (member === undefined || generation !== this.#generation)
      throw new Error("UNKNOWN_MEMBER_ID");
    return member;
  }

  #completeRebalance(): void {
    const members = [...this.#members];
    if (!this.#isUp || !this.#isRebalancing || members.some(([, { joined }]) => !joined)) return;
    this.#isRebalancing = false;
    const generation = ++this.#generation;
    const partitions = [...this.#topics].flatMap(([topic, logs]) =>
      logs.map((_, partition) => ({ topic, partition })),
    );
    const owned = new Map(members.map(([id, { joined }]) => [id, joined.owned]));
    for (const [id, assigned] of assignSticky(partitions, owned)) {
      const member = this.#members.get(id);
      member.joined.respond({ id, generation, assigned });
      member.joined = undefined;
      member.heardMs = this.#clock.now;
    }
  }
}

interface Assignment extends TopicPartition {
  /** Unset until the caller has chosen the start. */
  next?: number | undefined;
}

export class SimConsumer implements GroupConsumer {
  readonly #kafka: SimKafka;
  readonly #options: KafkaConsumerOptions;
  readonly #lease: SessionLease;
  #assigned = new Map<string, Assignment>();
  #id = "";
  #generation = 0;
  #heartbeatMs = Number.NEGATIVE_INFINITY;
  #processing: Promise<unknown> | undefined;
  #isClosing = false;
  #hasLeft = false;

  constructor(kafka: SimKafka, options: KafkaConsumerOptions) {
    this.#kafka = kafka;
    this.#options = options;
    this.#lease = new SessionLease(options.clock, options.sessionMs);
  }

  get hasLease(): boolean {
    return this.#lease.isValid;
  }

  async open(): Promise<void> {
    every(this.#options.clock, 1_000, () => this.pollEndOffsets());
    void this.#run();
  }

  async commit(commits: readonly Commit[]): Promise<void> {
    const own = commits.filter((one) => this.#assigned.get(keyOf(one))?.next !== undefined);
    await this.#request(() => this.#kafka.commit(this.#id, this.#generation, own));
  }

  pollEndOffsets(): void {
    const { clock, onEndOffset } = this.#options;
    if (this.#isClosing || !this.#kafka.isUp) return;
    const askedMs = clock.monoMs();
    const ends = [...this.#assigned.values()].map((one) => [one, this.#kafka.log(one).length]);
    clock.after(LATENCY_MS, () => {
      for (const [one, end] of ends) onEndOffset(one, end, askedMs);
    });
  }

  async close(commit: () => Promise<void>): Promise<void> {
    this.#isClosing = true;
    await Promise.allSettled([this.#processing]);
    await Promise.race([commit().catch(() => {}), this.#sleep(10_000)]);
    this.#hasLeft = true;
    if (this.#kafka.isUp) this.#kafka.leave(this.#id);
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#options.clock.after(ms, resolve));
  }

  /** The broker handles the request at once, and its response takes time. */
  async #request<T>(handle: () => T): Promise<T> {
    const response = Promise.allSettled([
      Promise.try(() => {
        if (!this.#kafka.isUp) throw new Error("connection refused");
        return handle();
      }),
    ]);
    await this.#sleep(LATENCY_MS);
    const [result] = await response;
    if (result.status === "rejected") throw result.reason;
    return result.value;
  }

  async #run(): Promise<void> {
    const { clock, onRebalance, onStatus } = this.#options;
    let [mustJoin, workedMs] = [true, clock.monoMs()];
    while (!this.#hasLeft) {
      try {
        if (mustJoin) await this.#join();
        mustJoin = false;
        await this.#heartbeat();
        await this.#fetch();
        workedMs = clock.monoMs();
      } catch ({ message }) {
        mustJoin ||= message !== "connection refused";
        if (message === "REBALANCE_IN_PROGRESS") onRebalance();
        if (message !== "connection refused") continue;
        if (clock.monoMs() - workedMs < RETRY_MS) await this.#sleep(POLL_MS);
        else {
          onStatus(message);
          this.#replace(new Map());
          [this.#id, mustJoin] = ["", true];
          await this.#sleep(RESTART_MS);
        }
      }
    }
  }

  async #join(): Promise<void> {
    const { clock, onStatus, position, sessionMs } = this.#options;
    await this.#request(() => {});
    if (this.#hasLeft) return;
    const { id, generation, assigned } = await new Promise((resolve) =>
      this.#kafka.join(this.#id, sessionMs, [...this.#assigned.values()], (response) =>
        clock.after(LATENCY_MS, () => resolve(response)),
      ),
    );
    const known = id === this.#id ? this.#assigned : new Map();
    [this.#id, this.#generation] = [id, generation];
    this.#lease.recordResponse();
    this.#replace(new Map(assigned.map((one) => [keyOf(one), known.get(keyOf(one)) ?? one])));
    for (const [key, one] of this.#assigned) {
      if (!known.has(key)) void this.#position(one);
      else if (one.next !== undefined) one.next = position(one);
    }
    onStatus(undefined);
  }

  #replace(assigned: Map<string, Assignment>): void {
    const before = this.#assigned;
    this.#assigned = assigned;
    for (const [key, one] of before) if (assigned.get(key) !== one) this.#options.onRevoked(one);
  }

  async #position(one: Assignment): Promise<void> {
    const isAssigned = () => this.#assigned.get(keyOf(one)) === one && !this.#isClosing;
    one.next = undefined;
    while (one.next === undefined && isAssigned()) {
      try {
        const offsets = await this.#request(() => this.#offsetsOf(one));
        if (isAssigned()) one.next = await this.#options.onAssigned(offsets);
      } catch {
        await this.#sleep(RESTART_MS);
      }
    }
  }

  #offsetsOf({ topic, partition }: TopicPartition) {
    const log = this.#kafka.log({ topic, partition });
    const { offset: committed, note = "" } =
      this.#kafka.commits.get(keyOf({ topic, partition })) ?? {};
    const offsetAt = async (ms) => log.find(({ timeMs }) => timeMs >= ms)?.offset ?? log.length;
    return {
      topic,
      partition,
      clusterId: "sim",
      committed,
      note,
      topicNotes: [...this.#kafka.commits.values()].flatMap((one) =>
        one.topic === topic ? one.note : [],
      ),
      partitionCount: this.#kafka.partitionCount(topic),
      start: this.#kafka.starts.get(keyOf({ topic, partition })) ?? 0,
      end: log.length,
      offsetAt,
    };
  }

  async #heartbeat(): Promise<void> {
    const { clock } = this.#options;
    if (clock.monoMs() - this.#heartbeatMs < HEARTBEAT_MS) return;
    await this.#request(() => this.#kafka.heartbeat(this.#id, this.#generation));
    this.#heartbeatMs = clock.monoMs();
    this.#lease.recordResponse();
  }

  /** A fetch waits at the broker, so a member that is paused meanwhile finds one batch on waking. */
  async #fetch(): Promise<void> {
    const { clock, onBatch } = this.#options;
    const kafka = this.#kafka;
    const read = () =>
      [...this.#assigned.values()].flatMap((one) => {
        if (one.next === undefined || this.#isClosing || kafka.stalled.has(keyOf(one))) return [];
        const log = kafka.log(one);
        const records = log.slice(one.next, one.next + FETCH_RECORDS);
        return records.length === 0 ? [] : { one, records, end: log.length };
      });
    let batches = await this.#request(read);
    if (batches.length === 0) {
      batches = await new Promise((resolve) => {
        clock.after(POLL_MS, () => resolve([]));
        kafka.onAppend(() => {
          const found = read();
          clock.after(LATENCY_MS, () => resolve(found));
        });
      });
    }
    for (const { one, records, end } of batches) {
      if (this.#isClosing) return;
      const next = records.at(-1).offset + 1;
      let groupError: unknown;
      const heartbeat = () =>
        this.#heartbeat().catch((error) => {
          groupError = error;
          throw error;
        });
      try {
        this.#processing = onBatch({ ...one, records, next, end, heartbeat });
        await this.#processing;
        one.next = next;
      } catch {
        if (groupError === undefined) void this.#position(one);
        else {
          one.next = this.#options.position(one);
          throw groupError;
        }
      }
    }
  }
}
