/**
 * Members that read Kafka are killed, added and restarted, and send the same alerts as one member that reads undisturbed:
 * from windows, points and timers, with handlers of a topic and of the task. The broker is real.
 */

import { Database } from "bun:sqlite";
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { Message, Producer } from "kafkajs";
import { RealKafka, realKafkaMissing } from "#scripts/lab/real-kafka.ts";
import { FULL, sized } from "#test/support/full.ts";
import { type ClusterMember, statistics, TestCluster } from "../../../scripts/lab/cluster-lab.ts";
import { until } from "../../../scripts/lab/lab.ts";

const MEMBERS = sized(2, 3);
const PARTITIONS = sized(2, 6);
const HOSTS = sized(20, 100);
/** Of each host. */
const POINTS_PER_SECOND = sized(2, 20);
/** Before the first change, between changes, and after the last one. */
const PHASE_SECONDS = sized(3, 40);
/** A member that rereads less than a full window delays recoveries until it has one. */
const FIRST_WINDOW_SECONDS = 8;
/** The `.for()` timers start this long ago, which is beyond what a takeover rereads. */
const TIMER_AGE_MS = 3_600_000;

const TASKS = (url: string) =>
  [
    [
      "windows",
      `dbrp "telegraf"."autogen"
stream
    |from().measurement('cpu').groupBy('host')
    |window().period(6s).every(2s).align()
    |mean('usage').as('mean')
    |alert().id('window {{ index .Tags "host" }}').crit(lambda: "mean" > 50.0).stateChangesOnly().topic('w')`,
    ],
    [
      "points",
      `dbrp "telegraf"."autogen"
stream
    |from().measurement('cpu').groupBy('host')
    |alert().id('point {{ index .Tags "host" }}').crit(lambda: "usage" > 90.0).stateChangesOnly().post('${url}')`,
    ],
    [
      "timers",
      `dbrp "telegraf"."autogen"
stream
    |from().measurement('mem').groupBy('host')
    |alert().id('timer {{ index .Tags "host" }}').crit(lambda: "used" > 90.0).for(10m).stateChangesOnly().topic('w')`,
    ],
  ] as const;

/** Returns the partitions whose checkpoint a member has stored, as its backup shows them. */
async function storedCheckpoints({ process }: ClusterMember): Promise<readonly unknown[]> {
  const path = `${process.directory}/backup.db`;
  await Bun.write(path, await (await fetch(`${process.url}/kapacitor/v1/storage/backup`)).bytes());
  using backup = new Database(path);
  const hasTable = backup.query("SELECT 1 FROM sqlite_master WHERE name = 'kafka_checkpoints'");
  return hasTable.get() ? backup.query("SELECT key FROM kafka_checkpoints").values().flat() : [];
}

describe.skipIf(realKafkaMissing() !== undefined)("members that share a topic", () => {
  let kafka: RealKafka;
  let producer: Producer;
  let alone: TestCluster;
  let shared: TestCluster;
  /** One member that is killed and starts again. */
  let again: TestCluster;
  let isSending = true;
  let sent = 0;

  const open = async (members: number, group: string): Promise<TestCluster> => {
    const cluster = await TestCluster.open({
      members,
      launch: () => ["env", "KAPACITOR_TASK_SNAPSHOT_INTERVAL=1s"],
      sections: `[[kafka-input]]
  enabled = true
  brokers = ${JSON.stringify(kafka.addresses())}
  topics = ["telegraf"]
  group = "${group}"
  database = "telegraf"
  retention-policy = "autogen"
  session-timeout = "6s"`,
    });
    cluster.topics.add("w");
    cluster.defineHandler(cluster.at(0), "w", "hook");
    for (const [id, script] of TASKS(cluster.webhook.url))
      await cluster.defineClusterTask(id, script);
    return cluster;
  };

  beforeAll(async () => {
    kafka = await RealKafka.start({ brokers: 1, properties: "group.initial.rebalance.delay.ms=0" });
    await kafka.createTopic("telegraf", PARTITIONS);
    producer = kafka.partitionedProducer();
    await producer.connect();
    [alone, again] = [await open(1, "alone"), await open(1, "again")];
    shared = await open(MEMBERS, "shared");
    await haveShares(alone, 1);
    await haveShares(again, 1);
    await haveShares(shared, MEMBERS);
  });
  afterAll(async () => {
    isSending = false;
    await shared?.close();
    await alone?.close();
    await again?.close();
    await producer?.disconnect();
    await kafka?.close();
  });

  /** Points as they would be measured, of hosts that are busy in turns. */
  async function send(): Promise<void> {
    let second = Math.floor(Date.now() / 1000) - FIRST_WINDOW_SECONDS;
    while (isSending) {
      const messages: Message[] = [];
      for (let i = 0; i < POINTS_PER_SECOND; i++) {
        for (let host = 0; host < HOSTS; host++) {
          const usage = (Math.floor(second / 5) + host) % 3 === 0 ? 95 : 10;
          const time = `${second}${String(Math.floor((i * 1e9) / POINTS_PER_SECOND)).padStart(9, "0")}`;
          const value = `cpu,host=host${host} usage=${usage} ${time}`;
          messages.push({ partition: host % PARTITIONS, value });
        }
      }
      await producer.send({ topic: "telegraf", messages });
      sent += messages.length;
      second++;
      await Bun.sleep(Math.max(0, second * 1000 - Date.now()));
    }
  }

  /** Writes a point for each host, in a record of the same age. */
  async function sendAged(measurement: string, ageMs: number): Promise<void> {
    const timestamp = String(Date.now() - ageMs);
    const messages = Array.from({ length: HOSTS }, (_, host) => ({
      partition: host % PARTITIONS,
      timestamp,
      value: `${measurement},host=host${host} used=95 ${timestamp}000000`,
    }));
    await producer.send({ topic: "telegraf", messages });
  }

  async function haveShares(cluster: TestCluster, members: number): Promise<void> {
    await until(`${members} members share the partitions`, async () => {
      const running = cluster.members.filter(({ process }) => process.pid !== 0);
      const shares = await Promise.all(
        running.map(
          async ({ process }) => (await statistics(process, "kafka-input"))["partitions"],
        ),
      );
      return (
        (shares.length === members && shares.every((own) => own === PARTITIONS / members)) || shares
      );
    });
  }

  test("send what one alone sends, each once, while one is killed and one is added", async () => {
    await sendAged("mem", TIMER_AGE_MS);
    // A reread starts at the last of the old records.
    await sendAged("other", TIMER_AGE_MS / 2);
    const sending = send();
    const firstWindow = FIRST_WINDOW_SECONDS * POINTS_PER_SECOND * HOSTS;
    await until("the first window is written", () => sent > firstWindow || sent);
    await Bun.sleep(PHASE_SECONDS * 1000);
    for (const remaining of [shared.members.slice(0, -1), again.members]) {
      await until("each partition has a checkpoint that survives the kill", async () => {
        const stored = new Set((await Promise.all(remaining.map(storedCheckpoints))).flat());
        return stored.size === PARTITIONS || stored;
      });
    }
    await Promise.all([shared, again].map((one) => one.members.at(-1)?.process.kill("SIGKILL")));
    await again.at(0).process.start();
    await haveShares(shared, MEMBERS - 1);
    await Bun.sleep(PHASE_SECONDS * 1000);
    const added = await shared.startMember(MEMBERS);
    shared.join(added);
    await haveShares(shared, MEMBERS);
    await Bun.sleep(PHASE_SECONDS * 1000);
    isSending = false;
    await sending;
    await sendAged("mem", 0);
    const lag = async ({ process }: ClusterMember) =>
      process.pid === 0 ? 0 : (await statistics(process, "kafka-input"))["lag"];
    await until("all is read", async () => {
      const all = [alone, again, shared].flatMap(({ members }) => members);
      const lags = await Promise.all(all.map(lag));
      return lags.every((one) => one === 0) || lags;
    });
    const timers = () => alone.webhook.received.filter(({ id }) => id.startsWith("timer"));
    await until("the timers fire", () => timers().length === HOSTS || timers());
    const wanted = await alone.arrivals([], 1_000);
    expect(wanted.length).toBeGreaterThan(2 * HOSTS);
    expect(new Set(wanted).size).toBe(wanted.length);
    for (const cluster of [shared, again]) {
      const more = [...(await cluster.arrivals(wanted, 3_000))];
      for (const key of wanted) more.splice(more.indexOf(key), 1);
      if (FULL) console.log(`${sent} points, ${wanted.length} alerts, ${more.length} more`);
      expect(more).toEqual([]);
    }
  });
});
