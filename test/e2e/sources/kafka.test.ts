/** Kafka spreads the points over both members of a cluster, and each alert is sent once. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type KafkaMock, kafkaMissing, startKafka } from "#scripts/lab/kafka-mock.ts";
import {
  expected,
  type LevelName,
  point,
  statistics,
  TestCluster,
} from "../../../scripts/lab/cluster-lab.ts";
import { cli, until } from "../../../scripts/lab/lab.ts";

const HOSTS = Array.from({ length: 12 }, (_, i) => `host${i}`);

/** The records that kcat sends. The host is the key, so that all its points are in one partition. */
const records = (level: LevelName, second: number): readonly string[] =>
  HOSTS.map((host) => `${host}|${point(host, level, second).trim()}`);

const told = (level: LevelName, second: number): readonly string[] =>
  HOSTS.map((host) => expected(host, level, second));

describe.skipIf(kafkaMissing() !== undefined)("a cluster of two that reads Kafka", () => {
  const scratch = mkdtempSync(join(tmpdir(), "kapacitor-kafka-"));
  let kafka: KafkaMock;
  let cluster: TestCluster;

  beforeAll(async () => {
    kafka = await startKafka({ telegraf: 4 });
    cluster = await TestCluster.open({
      members: 2,
      sections: `[[kafka-input]]
  enabled = true
  brokers = ["${kafka.address}"]
  topics = ["telegraf"]
  database = "telegraf"
  retention-policy = "autogen"
  partitioned-by = ["host"]
  session-timeout = "4s"`,
    });
  });
  afterAll(async () => {
    rmSync(scratch, { recursive: true });
    await cluster?.close();
    await kafka?.close();
  });

  test("sends each alert once, and reports how far it has read", async () => {
    await until("both have their share", async () => {
      const shares = await Promise.all(
        cluster.members.map(({ process }) => statistics(process, "kafka-input")),
      );
      return shares.every(({ partitions }) => partitions === 2) || shares;
    });
    await kafka.produce("telegraf", [...records("CRITICAL", 1), "key|no line protocol"]);
    await kafka.produce("telegraf", records("OK", 2));
    const all = [...told("CRITICAL", 1), ...told("OK", 2)].sort();
    expect(await cluster.arrivals(all)).toEqual(all);
    const counters = await Promise.all(
      cluster.members.map(({ process }) => statistics(process, "kafka-input")),
    );
    expect(counters.reduce((sum, one) => sum + (one["points_tx"] ?? 0), 0)).toBe(24);
    expect(counters.reduce((sum, one) => sum + (one["messages_refused"] ?? 0), 0)).toBe(1);
    expect(counters.every((one) => (one["points_tx"] ?? 0) > 0)).toBe(true);
    const metrics = await (await fetch(`${cluster.at(0).process.url}/metrics`)).text();
    const lag = /kapacitor_kafka_lag\{group="kapacitor",topic="telegraf",partition="\d"\} 0\n/g;
    expect(metrics.match(lag)?.length).toBe(2);
  });

  test("says what of a task does not fit, when it is defined", () => {
    const { url } = cluster.at(0).process;
    const script = join(scratch, "dc.tick");
    writeFileSync(
      script,
      `dbrp "telegraf"."autogen"
stream|from().measurement('m').groupBy('dc')|window().period(1m).every(10s)|mean('v')`,
    );
    const { code, stderr } = cli("kapacitor", "-url", url, "define", "dc", "-tick", script);
    expect(code).toBe(0);
    expect(stderr).toContain("window2 does not group by host");
    // A checkpoint keeps the phase of an unaligned window.
    expect(stderr).not.toContain("aligned");
  });
});
