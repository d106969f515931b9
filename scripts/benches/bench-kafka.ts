/**
 * Measures the cost of a point that arrives through Kafka.
 *
 * It uses the data and task of the `filter` scenario, with one point per record, as Telegraf sends
 * them, or ten. The broker is librdkafka's mock, which keeps only 5 MB per partition, so the topic
 * has many partitions.
 */

import { type KafkaMock, kafkaMissing, startKafka } from "../lab/kafka-mock.ts";
import { BenchDaemon, type Counters, DATABASE } from "./bench-daemon.ts";
import type { Figures, Measurement } from "./bench-figures.ts";
import { sizeOf } from "./bench-load.ts";
import { Receiver } from "./bench-receiver.ts";
import { counter, SCENARIOS, type Written } from "./bench-scenarios.ts";
import { bodies } from "./scenario-data.ts";

const TOPIC = "bench";
const PARTITIONS = 64;
const WARM_SHARE = 0.1;
const BOUND_MS = 120_000;

/**
 * Spreads hosts evenly over the partitions, because the mock drops what exceeds a partition's size.
 */
async function send(kafka: KafkaMock, size: Written, linesPerRecord: number): Promise<void> {
  const records = Array.from({ length: PARTITIONS }, (): string[] => []);
  const decoder = new TextDecoder();
  const perRound = Math.ceil(size.hosts / linesPerRecord);
  let place = 0;
  for (const { bytes } of bodies({
    ...size,
    measurements: ["cpu"],
    linesPerBody: linesPerRecord,
  })) {
    records[(place++ % perRound) % PARTITIONS]?.push(`|${decoder.decode(bytes).trimEnd()}`);
  }
  for (const [partition, own] of records.entries()) {
    await kafka.produce(TOPIC, own, "-p", String(partition));
  }
}

async function measureKafka(scale: number, linesPerRecord: number): Promise<Figures> {
  const scenario = SCENARIOS.find(({ name }) => name === "filter");
  if (scenario === undefined) throw new Error("there is no bench filter");
  const kafka = await startKafka({ [TOPIC]: PARTITIONS });
  try {
    await using receiver = await Receiver.start();
    await using daemon = await BenchDaemon.start({
      config: `[[kafka-input]]
  enabled = true
  brokers = ["${kafka.address}"]
  topics = ["${TOPIC}"]
  database = "${DATABASE}"
  retention-policy = "autogen"
  session-timeout = "4s"
  begin = "oldest"`,
    });
    const [script = ""] = scenario.scripts(receiver.url, scale);
    await daemon.define("task", script);
    const size = sizeOf(scenario.data, scale);
    // Stop the daemon while sending, to measure how fast it reads a backlog.
    await daemon.stop("SIGTERM");
    await send(kafka, size, linesPerRecord);
    await daemon.restart();
    const read = async (points: number) => {
      const holds = (seen: Counters) => counter(seen, "from1", "collected") >= points;
      await daemon.untilCounters("task", BOUND_MS, holds);
      return {
        cpu: daemon.cpuSeconds(),
        at: performance.now(),
        counters: await daemon.counters("task"),
      };
    };
    const first = await read(WARM_SHARE * size.each);
    const points = size.each - counter(first.counters, "from1", "collected");
    const last = await read(size.each);
    return {
      "points/CPU-s": points / (last.cpu - first.cpu),
      "points/s": points / ((last.at - first.at) / 1000),
      "MiB peak": daemon.memoryMiB("peak"),
    };
  } finally {
    await kafka.close();
  }
}

export const KAFKA_BENCHES: readonly Measurement[] = [
  {
    name: "kafka",
    what: "as filter, but the points come by Kafka",
    targets: {},
    missing: kafkaMissing,
    run: (scale) => measureKafka(scale, 1),
  },
  {
    name: "kafka-10",
    what: "the same with ten points in each record",
    targets: {},
    missing: kafkaMissing,
    run: (scale) => measureKafka(scale, 10),
  },
];
