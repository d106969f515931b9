/** A consumer of one topic that records everything it is told. */

import { KafkaConsumer, type KafkaConsumerOptions } from "#clients/kafka/consumer.ts";
import { systemClock } from "#daemon/process/system.ts";
import { until } from "#test/support/until.ts";

/** Kafka's smallest session timeout. */
export const SESSION_MS = 6_000;

export class RecordingConsumer {
  readonly texts: string[] = [];
  /** Errors and revoked partitions since the first assignment. */
  readonly interruptions: string[] = [];
  /** The offset up to which batches and skips have advanced. */
  next = 0;
  /** The last end offset, and when it was requested. */
  end = { offset: -1, askedMs: 0 };
  readonly consumer: KafkaConsumer;

  /** `options` can replace the callbacks. */
  constructor(
    topic: string,
    options: Pick<KafkaConsumerOptions, "cluster"> & Partial<KafkaConsumerOptions>,
  ) {
    const report = (problem: string | undefined): void => {
      if (problem !== undefined) this.interruptions.push(problem);
    };
    let wasAssigned = false;
    this.consumer = new KafkaConsumer({
      topics: [topic],
      group: crypto.randomUUID(),
      clock: systemClock,
      sessionMs: SESSION_MS,
      onOutOfRange: async ({ start }) => start,
      position: () => this.next,
      onRevoked: () => report("revoked"),
      onRebalance: () => report("rebalance"),
      onBatch: async ({ records, next }) => {
        for (const { value } of records) this.texts.push(new TextDecoder().decode(value));
        this.next = next;
      },
      onEndOffset: (_, offset, askedMs) => {
        this.end = { offset, askedMs };
      },
      onSkipped: (_, next) => {
        this.next = next;
      },
      onStatus: report,
      onPartitionError: (_topic, _partition, problem) => report(problem),
      ...options,
      onAssigned: async (partition) => {
        // A new broker rejects its first groups while it creates their topic.
        if (!wasAssigned) this.interruptions.length = 0;
        wasAssigned = true;
        return options.onAssigned?.(partition) ?? partition.start;
      },
    });
  }

  /** Waits for an end offset that is requested after this call, and returns it. */
  async freshEnd(): Promise<number> {
    const nowMs = systemClock.monoMs();
    await until("an end offset", () => this.end.askedMs > nowMs || this.interruptions);
    return this.end.offset;
  }

  async reachesEnd(): Promise<void> {
    const end = await this.freshEnd();
    await until(`offset ${end} is reached`, () => this.next >= end || this.next);
  }

  close(): Promise<void> {
    return this.consumer.close(() => Promise.resolve());
  }
}
