/**
 * Members that read Kafka are killed, added and restarted, and send the same alerts as one member that reads undisturbed:
 * from windows and from points, with handlers of a topic and of the task.
 */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { type KafkaMock, kafkaMissing, startKafka } from "#scripts/lab/kafka-mock.ts";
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
  ] as const;

/** As tasks of the cluster: all members must run them, whatever the redundancy. */
async function define(cluster: TestCluster): Promise<void> {
  const { url } = cluster.at(0).process;
  for (const [id, script] of TASKS(cluster.webhook.url)) {
    const body = JSON.stringify({ id, type: "stream", script, status: "enabled", cluster: true });
    const answer = await fetch(`${url}/kapacitor/v1/tasks`, { method: "POST", body });
    if (!answer.ok) throw new Error(await answer.text());
  }
}

describe.skipIf(kafkaMissing() !== undefined)("members that share a topic", () => {
  let kafka: KafkaMock;
  let alone: TestCluster;
  let shared: TestCluster;
  /** One member that is killed and starts again. */
  let again: TestCluster;
  let isSending = true;
  let sent = 0;

  const open = async (members: number, group: string): Promise<TestCluster> => {
    const cluster = await TestCluster.open({
      members,
      sections: `[[kafka-input]]
  enabled = true
  brokers = ["${kafka.address}"]
  topics = ["telegraf"]
  group = "${group}"
  database = "telegraf"
  retention-policy = "autogen"
  session-timeout = "4s"`,
    });
    cluster.topics.add("w");
    cluster.defineHandler(cluster.at(0), "w", "hook");
    await define(cluster);
    return cluster;
  };

  beforeAll(async () => {
    kafka = await startKafka({ telegraf: PARTITIONS });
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
    await kafka?.close();
  });

  /** Points as they would be measured, of hosts that are busy in turns. */
  async function send(): Promise<void> {
    let second = Math.floor(Date.now() / 1000) - FIRST_WINDOW_SECONDS;
    while (isSending) {
      const records: string[] = [];
      for (let i = 0; i < POINTS_PER_SECOND; i++) {
        for (let host = 0; host < HOSTS; host++) {
          const usage = (Math.floor(second / 5) + host) % 3 === 0 ? 95 : 10;
          const time = `${second}${String(Math.floor((i * 1e9) / POINTS_PER_SECOND)).padStart(9, "0")}`;
          records.push(`host${host}|cpu,host=host${host} usage=${usage} ${time}`);
        }
      }
      await kafka.produce("telegraf", records);
      sent += records.length;
      second++;
      await Bun.sleep(Math.max(0, second * 1000 - Date.now()));
    }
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
    const sending = send();
    const firstWindow = FIRST_WINDOW_SECONDS * POINTS_PER_SECOND * HOSTS;
    await until("the first window is written", () => sent > firstWindow || sent);
    await Bun.sleep(PHASE_SECONDS * 1000);
    await Promise.all([shared, again].map((one) => one.members.at(-1)?.process.kill("SIGKILL")));
    await again.at(0).process.start();
    await Bun.sleep(PHASE_SECONDS * 1000);
    const added = await shared.startMember(MEMBERS);
    shared.join(added);
    await haveShares(shared, MEMBERS);
    await Bun.sleep(PHASE_SECONDS * 1000);
    isSending = false;
    await sending;
    const lag = async ({ process }: ClusterMember) =>
      process.pid === 0 ? 0 : (await statistics(process, "kafka-input"))["lag"];
    await until("all is read", async () => {
      const all = [alone, again, shared].flatMap(({ members }) => members);
      const lags = await Promise.all(all.map(lag));
      return lags.every((one) => one === 0) || lags;
    });
    const wanted = await alone.arrivals([], 1_000);
    expect(wanted.length).toBeGreaterThan(HOSTS);
    expect(new Set(wanted).size).toBe(wanted.length);
    for (const cluster of [shared, again]) {
      const more = [...(await cluster.arrivals(wanted, 3_000))];
      for (const key of wanted) more.splice(more.indexOf(key), 1);
      if (FULL) console.log(`${sent} points, ${wanted.length} alerts, ${more.length} more`);
      expect(more).toEqual([]);
    }
  });
});
