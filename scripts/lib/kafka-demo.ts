/**
 * The demo with Kafka: three members share a topic, and one is killed while the `.for()` timers of
 * its hosts run. Every alert must arrive with the time at which one server would raise it.
 */

import type { Producer } from "kafkajs";
import { build } from "../build.ts";
import { type ClusterMember, keyOf, statistics, TestCluster } from "../lab/cluster-lab.ts";
import { until } from "../lab/lab.ts";
import { RealKafka, realKafkaMissing } from "../lab/real-kafka.ts";
import { installServers } from "./servers.ts";

type Say = (text: string) => void;

const MEMBERS = 3;
const PARTITIONS = 6;
const HOSTS = Array.from({ length: 12 }, (_, i) => `server${String(i + 1).padStart(2, "0")}`);
/** The seconds of the incident. Its points before `LIVE_S` are backdated, to keep the demo short. */
const LIVE_S = 275;
const KILL_S = 285;
const FOR_S = 300;
const RECOVERY_S = 305;

const TASK = `dbrp "telegraf"."autogen"

stream
    |from()
        .measurement('cpu')
        .groupBy('host')
    |alert()
        .id('{{ index .Tags "host" }}')
        .crit(lambda: "usage" > 90.0)
        .for(${FOR_S}s)
        .stateChangesOnly()
        .topic('t')
`;

/** Returns the exit code, which is 0 only if no notification was lost, duplicated or false. */
export async function kafkaDemo(say: Say): Promise<number> {
  const advice = installServers({ tier: "kafka" });
  const missing = realKafkaMissing();
  if (missing !== undefined) {
    console.error([missing, ...advice].join("\n"));
    return 1;
  }
  say("building the binary");
  await build({ isQuick: true });
  await using stack = new AsyncDisposableStack();
  say("starting a Kafka broker");
  const kafka = stack.adopt(await RealKafka.start({ brokers: 1 }), (one) => one.close());
  await kafka.createTopic("telegraf", PARTITIONS);
  say(`Kafka at ${kafka.addresses()}, with ${PARTITIONS} partitions of the topic telegraf`);
  const cluster = stack.adopt(await openCluster(kafka), (one) => one.close());
  await cluster.defineClusterTask("cpu", TASK);
  await showShares(cluster.members, say);
  const producer = stack.adopt(kafka.partitionedProducer(), (one) => one.disconnect());
  await producer.connect();
  const startS = Math.ceil(Date.now() / 1000) - LIVE_S;
  await playIncident(cluster, producer, startS, say);
  return await report(cluster, startS, say);
}

function openCluster(kafka: RealKafka): Promise<TestCluster> {
  return TestCluster.open({
    members: MEMBERS,
    sections: `[[kafka-input]]
  enabled = true
  brokers = ${JSON.stringify(kafka.addresses())}
  topics = ["telegraf"]
  partitioned-by = ["host"]
  database = "telegraf"
  retention-policy = "autogen"
  session-timeout = "6s"`,
  });
}

/** Waits until the members have equal shares of the partitions. */
async function showShares(members: readonly ClusterMember[], say: Say): Promise<void> {
  const share = PARTITIONS / members.length;
  for (const { process } of members) {
    await until(`${process.name} reads ${share} partitions`, async () => {
      const input = await statistics(process, "kafka-input");
      return input["partitions"] === share || input;
    });
    say(`${process.name} reads ${share} partitions: API ${process.url}, pid ${process.pid}`);
  }
}

async function playIncident(
  cluster: TestCluster,
  producer: Producer,
  startS: number,
  say: Say,
): Promise<void> {
  say(
    `${HOSTS.length} hosts have been busy for ${LIVE_S} seconds; the rule fires after .for(${FOR_S}s)`,
  );
  cluster.webhook.onReceive = ({ message, time }) => say(`  → ${message}  (${time})`);
  for (let second = 0; second <= RECOVERY_S; second++) {
    await Bun.sleep(Math.max(0, (startS + second) * 1000 - Date.now()));
    if (second === RECOVERY_S) say("the hosts recover");
    const usage = second < RECOVERY_S ? 95 : 10;
    const messages = HOSTS.map((host, i) => ({
      partition: i % PARTITIONS,
      timestamp: `${startS + second}000`,
      value: `cpu,host=${host} usage=${usage} ${startS + second}000000000`,
    }));
    await producer.send({ topic: "telegraf", messages });
    if (second !== KILL_S) continue;
    const { process } = cluster.at(MEMBERS - 1);
    say(`kill -9 ${process.pid}: ${process.name}, ${KILL_S} seconds into the timers of its hosts`);
    await process.kill("SIGKILL");
  }
}

async function report(cluster: TestCluster, startS: number, say: Say): Promise<number> {
  const timeOf = (second: number): string =>
    new Date((startS + second) * 1000).toISOString().replace(".000Z", "Z");
  const raised = new Set(
    HOSTS.flatMap((host) => [
      `${host} ${timeOf(FOR_S)} CRITICAL`,
      `${host} ${timeOf(RECOVERY_S)} OK`,
    ]),
  );
  // The table shows what is missing.
  await cluster.arrivals([...raised]).catch(() => {});
  await showShares(cluster.members.slice(0, -1), say);
  const all = cluster.webhook.received.map(keyOf);
  const received = new Set(all);
  const faults = {
    duplicates: all.length - received.size,
    lost: raised.difference(received).size,
    false: received.difference(raised).size,
  };
  const rows = { "events raised": raised.size, "notifications received": all.length, ...faults };
  console.log();
  for (const [name, count] of Object.entries(rows))
    console.log(`  ${name.padEnd(29)}${String(count).padStart(8)}`);
  return Object.values(faults).every((count) => count === 0) ? 0 : 1;
}
