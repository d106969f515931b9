/**
 * Measures how evenly rules and Kafka partitions are placed in simulated clusters.
 *
 *   ./scripts/bench placement [--members 12,50,200]
 *
 * The members form a cluster on the simulated network. The daemon's placement and partition assigner
 * then run on a member's view, before and after another member is killed. Each figure is the worst of
 * several clusters, because placement depends on the random member IDs.
 */

import { parseArgs } from "node:util";
import { partitionOf } from "#clients/kafka/partition.ts";
import { assignSticky, type TopicPartition } from "#clients/kafka/sticky-assigner.ts";
import { clusterView } from "#cluster/member-view.ts";
import { isAway, TaskPlacement } from "#cluster/placement/task-placement.ts";
import type { ClusterView } from "#cluster/ports.ts";
import { formed } from "../sim/figures/measures.ts";

const RULES = Array.from({ length: 10_000 }, (_, i) => `file${i >> 4}.group.Rule${i}`);
const HOSTS = Array.from({ length: 100_000 }, (_, i) => new TextEncoder().encode(`host-${i}`));
const REDUNDANCY = 3;
const GONE_MS = 10_000;
const SEEDS = [1, 2, 3];

/** The rules of each member. `zoneOf` takes the index of a member. */
function placeRules(
  placement: TaskPlacement,
  view: ClusterView,
  zoneOf = (_: number) => "",
): Map<string, string[]> {
  const members = view.members.map((member, i) => ({
    ...member,
    redundancy: REDUNDANCY,
    zone: zoneOf(i),
  }));
  for (const now of [0, GONE_MS]) placement.update({ ...view, members }, now);
  const placed = new Map<string, string[]>(members.map(({ id }) => [id, []]));
  for (const rule of RULES) {
    for (const member of placement.assignees(rule, () => false)) placed.get(member)?.push(rule);
  }
  return placed;
}

const most = (placed: Map<string, string[]>) =>
  Math.max(...[...placed.values()].map(({ length }) => length));

/** The hosts of the busiest member, as a multiple of an even share. */
function busiestConsumer(view: ClusterView, count: number): number {
  const hosts = Map.groupBy(HOSTS, (key) => partitionOf("fnv-1a", key, count));
  const all = Array.from({ length: count }, (_, partition) => ({ topic: "t", partition }));
  const assigned = assignSticky(all, new Map(view.members.map(({ id }) => [id, []])));
  const hostsOf = (own: readonly TopicPartition[]) =>
    own.reduce((sum, { partition }) => sum + (hosts.get(partition)?.length ?? 0), 0);
  return (Math.max(...[...assigned.values()].map(hostsOf)) * assigned.size) / HOSTS.length;
}

function measure(size: number, seed: number): Record<string, number> {
  const { cluster } = formed(size, seed);
  const view = clusterView(cluster.at(0).swim);
  const placement = new TaskPlacement({ goneMs: GONE_MS, returnMs: GONE_MS });
  const placed = placeRules(placement, view);
  const zoned = most(placeRules(placement, view, (i) => `${i % 3}`));
  const unequal = most(placeRules(placement, view, (i) => (i % 10 === 0 ? "small" : `${i % 2}`)));
  cluster.at(1).crash(false);
  const isKnownDead = () => clusterView(cluster.at(0).swim).members.some((m) => isAway(m.status));
  cluster.until(isKnownDead, 60_000);
  const added = [...placeRules(placement, clusterView(cluster.at(0).swim))].map(
    ([member, rules]) => rules.length - (placed.get(member)?.length ?? 0),
  );
  const even = (RULES.length * REDUNDANCY) / size;
  return {
    "rules of the busiest member": most(placed),
    "rules, times an even share": most(placed) / even,
    "the same in three equal zones": zoned / even,
    "the same with a tenth in one zone": unequal / even,
    "most rules that one member takes over": Math.max(...added),
    "points, 4 partitions per member": busiestConsumer(view, 4 * size),
    "points, one more partition than members": busiestConsumer(view, size + 1),
  };
}

const { values } = parseArgs({ options: { members: { type: "string", default: "12,50,200" } } });
const table: Record<string, Record<string, number>> = {};
for (const size of values.members.split(",").map(Number)) {
  for (const [name, value] of SEEDS.flatMap((seed) => Object.entries(measure(size, seed)))) {
    const [row, column] = [table[name] ?? {}, `${size} members`];
    table[name] = { ...row, [column]: Math.max(row[column] ?? 0, Number(value.toFixed(2))) };
  }
}
console.table(table);
