/**
 * Compares the CPU time of a member in two clusters. Both get their fleets at the same time, so that
 * other load on the machine affects them alike.
 */

import { until } from "../../lab/lab.ts";
import { BenchDaemon } from "../bench-daemon.ts";
import type { Figures, Measurement } from "../bench-figures.ts";
import { Receiver } from "../bench-receiver.ts";
import { sum } from "../capacity/bench-cluster.ts";
import { FLUSH_SECONDS } from "./agents.ts";
import { bodiesOf, PACED_HOSTS_MIN, play, writeUrl } from "./bench-fleet.ts";
import { AgentConnection } from "./connection.ts";
import { fleetRules } from "./rules.ts";

/** For each partition. */
const HOSTS = 1_000;
/** In flushes per host. */
const [RUSHED, WARM, MEASURED] = [12, 1, 6];
/** The first flushes are sent without pauses, so many at a time. Members refuse a larger burst. */
const RUSHED_WRITES = 25;

/** The number of members of each partition. A single partition is not declared. */
type Layout = readonly number[];

interface Fed {
  readonly daemon: BenchDaemon;
  readonly partition: number;
}

async function startCluster(
  layout: Layout,
  rules: readonly string[],
  stack: AsyncDisposableStack,
): Promise<readonly Fed[]> {
  const members: Fed[] = [];
  for (const partition of layout.flatMap((size, i) => Array<number>(size).fill(i))) {
    const declared = [
      `KAPACITOR_CLUSTER_PARTITION=p${partition}`,
      "KAPACITOR_CLUSTER_PARTITIONED_BY_0=host",
    ];
    const environment = [...(layout.length > 1 ? declared : [])];
    const daemon = stack.use(await BenchDaemon.start({ environment }));
    await members[0]?.daemon.addMember(daemon);
    members.push({ daemon, partition });
  }
  for (const [i, script] of rules.entries()) await members[0]?.daemon.define(`t${i}`, script);
  await until("every member runs every task", async () => {
    const running = members.map(async ({ daemon }) => {
      const { tasks } = (await daemon.request("/tasks?fields=executing")) as {
        readonly tasks: readonly { readonly executing: boolean }[];
      };
      return tasks.filter(({ executing }) => executing).length;
    });
    return sum(await Promise.all(running)) === members.length * rules.length;
  });
  return members;
}

/** Returns the mean share of a core of each cluster's members, in percent. */
async function compare(layouts: readonly Layout[], scale: number): Promise<readonly number[]> {
  const hosts = Math.ceil(HOSTS * scale);
  await using stack = new AsyncDisposableStack();
  const receiver = stack.use(await Receiver.start());
  const clusters: (readonly Fed[])[] = [];
  for (const layout of layouts)
    clusters.push(await startCluster(layout, fleetRules(receiver.url), stack));
  const partitions = Math.max(...layouts.map(({ length }) => length));
  const all = bodiesOf(partitions * hosts, 0, RUSHED + WARM + MEASURED);
  const senders = clusters.flat().map(({ daemon, partition }) => ({
    agents: Array.from({ length: hosts }, (_, i) => new AgentConnection(writeUrl(daemon), i)),
    bodies: all.filter((_, i) => Math.floor(i / hosts) % partitions === partition),
  }));
  stack.defer(() => senders.forEach(({ agents }) => agents.forEach((agent) => agent.close())));
  const send = async (first: number, count: number, gapMs: number): Promise<void> => {
    const sent = senders.map(({ agents, bodies }) =>
      play(agents.slice(first % hosts), bodies.slice(first, first + count), gapMs),
    );
    if ((await Promise.all(sent)).some(({ length }) => length < count))
      throw new Error("a member has refused writes");
  };
  const gapMs = (1000 * FLUSH_SECONDS) / Math.max(hosts, PACED_HOSTS_MIN);
  for (let flush = 0; flush < RUSHED; flush++) {
    for (let host = 0; host < hosts; host += RUSHED_WRITES)
      await send(flush * hosts + host, Math.min(RUSHED_WRITES, hosts - host), 0);
  }
  await send(RUSHED * hosts, WARM * hosts, gapMs);
  const before = new Map(clusters.flat().map(({ daemon }) => [daemon, daemon.cpuSeconds()]));
  await send((RUSHED + WARM) * hosts, MEASURED * hosts, gapMs);
  return clusters.map((members) => {
    const used = members.map(({ daemon }) => daemon.cpuSecondsSince(before.get(daemon) ?? 0));
    return (100_000 * sum(used)) / members.length / (MEASURED * hosts * gapMs);
  });
}

async function partitions(scale: number): Promise<Figures> {
  const [one = 0, two = 0] = await compare([[2], [2, 2]], scale);
  return {
    "% of a core, one partition": one,
    "% of a core, two partitions": two,
    "times the hosts at equal CPU": (2 * one) / two,
  };
}

async function member(scale: number): Promise<Figures> {
  const [alone = 0, one = 0] = await compare([[1], [3]], scale);
  return { "% of a core, server": alone, "% of a core, member": one, "times the CPU": one / alone };
}

export const FLEET_CLUSTER_BENCHES: readonly Measurement[] = [
  {
    name: "cluster-partitions",
    what: "1,000 Telegraf agents on two members, beside 2,000 on two partitions of two members",
    targets: { "times the hosts at equal CPU": 1.8 },
    run: partitions,
  },
  {
    name: "cluster-member",
    what: "1,000 Telegraf agents on one server, beside the same on three members",
    targets: { "times the CPU": 1.15 },
    run: member,
  },
];
