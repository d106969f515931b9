/**
 * Compares one server with three members that get three times its hosts, on a real Kafka broker.
 * Each record has one point and the host as its key, as Telegraf sends them.
 */

import type { Producer } from "kafkajs";
import { until } from "../../lab/lab.ts";
import { RealKafka, realKafkaMissing } from "../../lab/real-kafka.ts";
import { DATABASE } from "../bench-daemon.ts";
import type { Figures, Measurement } from "../bench-figures.ts";
import { BenchCluster, SETTLE_BOUND_MS, sum } from "../capacity/bench-cluster.ts";
import { ALL_LINES, FLUSH_SECONDS, flushesAt } from "../fleet/agents.ts";
import { fleetRules } from "../fleet/rules.ts";
import { AlertSink, countSameAlerts, readEvent } from "./alert-sink.ts";

/** For each member. */
const HOSTS = 1_000;
const PARTITIONS = 12;
/** In flushes per host. */
const [WARM, MEASURED] = [9, 6];
/** The hosts of a flush are spread over this many requests to the broker. */
const SENDS_PER_FLUSH = 100;

interface Side {
  readonly cluster: BenchCluster;
  readonly topic: string;
  readonly sink: AlertSink;
}

async function startSide(
  kafka: RealKafka,
  size: number,
  stack: AsyncDisposableStack,
): Promise<Side> {
  const topic = `fleet-${size}`;
  await kafka.createTopic(topic, PARTITIONS);
  const config = `[[kafka-input]]
  enabled = true
  brokers = ${JSON.stringify(kafka.addresses())}
  topics = ["${topic}"]
  group = "${topic}"
  partitioned-by = ["host"]
  database = "${DATABASE}"
  retention-policy = "autogen"
  begin = "oldest"`;
  const cluster = stack.use(await BenchCluster.start(size, config));
  const sink = stack.use(new AlertSink(readEvent));
  for (const [i, rule] of fleetRules(sink.url).entries())
    await cluster.first.define(`t${i}`, rule.replace(sink.url, `${sink.url}/${i}`));
  const areShared = async (): Promise<boolean> =>
    (await cluster.statistic("kafka-input", "partitions")).every(
      (own) => own * size === PARTITIONS,
    );
  await until("the members share the partitions", areShared, SETTLE_BOUND_MS);
  return { cluster, topic, sink };
}

async function sendFlush(
  producer: Producer,
  sides: readonly Side[],
  hosts: number,
  { second, flushMs }: { readonly second: number; readonly flushMs: number },
): Promise<void> {
  const [flushOf, startMs] = [flushesAt(ALL_LINES, second), Date.now()];
  for (let send = 0; send < SENDS_PER_FLUSH; send++) {
    await Bun.sleep(Math.max(0, startMs + (send * flushMs) / SENDS_PER_FLUSH - Date.now()));
    for (const { cluster, topic } of sides) {
      const messages: { key: string; value: string }[] = [];
      for (let host = send; host < hosts * cluster.members.length; host += SENDS_PER_FLUSH)
        for (const value of flushOf(host).trimEnd().split("\n"))
          messages.push({ key: `node${host}`, value });
      if (messages.length > 0) await producer.send({ topic, messages, acks: 1 });
    }
  }
}

async function run(scale: number): Promise<Figures> {
  const hosts = Math.ceil(HOSTS * scale);
  const flushMs = 1_000 * FLUSH_SECONDS * Math.min(1, scale);
  await using stack = new AsyncDisposableStack();
  const kafka = stack.adopt(await RealKafka.start({ brokers: 1 }), (one) => one.close());
  const [one, three] = [await startSide(kafka, 1, stack), await startSide(kafka, 3, stack)];
  const producer = stack.adopt(kafka.client().producer(), (own) => own.disconnect());
  await producer.connect();
  // The hosts with high values are high during the first flushes, and then recover.
  const firstSecond = 600 * Math.floor(Date.now() / 600_000) - 600;
  const play = async (first: number, count: number): Promise<void> => {
    for (let flush = first; flush < first + count; flush++) {
      const second = firstSecond + flush * FLUSH_SECONDS;
      await sendFlush(producer, [one, three], hosts, { second, flushMs });
    }
    for (const { cluster } of [one, three]) {
      const points = (first + count) * hosts * cluster.members.length * ALL_LINES.length;
      const isRead = async (): Promise<boolean> =>
        sum(await cluster.statistic("kafka-input", "points_tx")) >= points;
      await until("all points are read", isRead, SETTLE_BOUND_MS);
    }
  };
  await play(0, WARM);
  let members: readonly number[] = [];
  const [server = 0] = await one.cluster.cpuDuring(async () => {
    members = await three.cluster.cpuDuring(() => play(WARM, MEASURED));
  });
  const member = sum(members) / members.length;
  const hasSameHost = (alert: string): boolean => Number(/host=node(\d+)/.exec(alert)?.[1]) < hosts;
  const shared = new Set(three.sink.alerts.values().filter(hasSameHost));
  return {
    "% of a core, server": (100_000 * server) / (MEASURED * flushMs),
    "% of a core, member": (100_000 * member) / (MEASURED * flushMs),
    "times the hosts at equal CPU": (members.length * server) / member,
    "equal alerts": countSameAlerts(shared, one.sink.alerts),
  };
}

export const KAFKA_MEMBERS_BENCH: Measurement = {
  name: "kafka-members",
  what: "3,000 Telegraf agents through real Kafka on three members, beside 1,000 on one server",
  targets: { "times the hosts at equal CPU": 2.5 },
  missing: realKafkaMissing,
  run,
};
