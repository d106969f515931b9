/**
 * Measures the work per alert in a simulated cluster, in which every member gets every point.
 *
 *   ./scripts/bench traffic [--members 3,6,12] [--redundancy 0] [--alerts 50] [--burst 1] [--slow]
 *
 * The members run the daemon's services on virtual time. `--burst` is the number of alerts per write.
 * The default of one is the worst case, because no messages are batched. With `--slow`, the receiver
 * takes 1.7 s to respond. Pings and the full sync are counted separately.
 */

import { parseArgs } from "node:util";
import { type Costs, MeteredCluster, type Order } from "../sim/histories/alert-costs.ts";
import { serverOf } from "../sim/histories/sim-cluster.ts";

const WARM_UP_WRITES = 5;
/** Long enough for a ping on every connection. */
const IDLE_SECONDS = 30;
const SYNC_MS = 1_000;

const ORDERS: Readonly<Record<string, Order>> = {
  "at once": (_, random) => random,
  "first owner first": (rank, random) => (rank === 0 ? 0 : 20 + 300 * random),
  "first owner last": (rank, random) => (rank === 0 ? 400 : 20 * random),
  "random order": (_, random) => 300 * random,
};

const { values } = parseArgs({
  options: {
    members: { type: "string", default: "3,6,12" },
    redundancy: { type: "string", default: "0" },
    alerts: { type: "string", default: "50" },
    slow: { type: "boolean" },
    burst: { type: "string", default: "1" },
  },
});
const burst = Number(values.burst);
const writes = Math.ceil(Number(values.alerts) / burst);

/** Makes every other member sync its topic states with the first owner. */
function syncAll({ sim, ranking }: MeteredCluster): void {
  const owner = sim.members.find(({ id }) => id === ranking[0]);
  for (const member of sim.members) {
    if (owner === undefined || member === owner) continue;
    member.run(() => void serverOf(member)?.cluster.topicSync.sync(owner.id));
  }
  sim.run(SYNC_MS);
}

function measure(size: number) {
  const cluster = new MeteredCluster(size, Number(values.redundancy), values.slow);
  const traffic: Record<string, string | number> = { members: size };
  const all = Object.entries(ORDERS).map(([name, order]) => {
    for (let i = 0; i < WARM_UP_WRITES; i++) cluster.write(order, burst);
    const costs = cluster.costsOf(() => {
      for (let i = 0; i < writes; i++) cluster.write(order, burst);
    });
    traffic[name] = `${(costs.bytes / (writes * burst) / 1_000).toFixed(1)} KB`;
    return costs;
  });
  const worst = (of: (costs: Costs) => number): number => Math.max(...all.map(of));
  const perAlert = (count: number): string => (count / (writes * burst)).toFixed(1);
  const { pings } = cluster.costsOf(() => cluster.sim.run(1_000 * IDLE_SECONDS));
  const synced = cluster.costsOf(() => syncAll(cluster));
  const { alerts, receivers } = cluster;
  return {
    traffic: { ...traffic, alerts, notifications: receivers.notifications.length },
    work: {
      members: size,
      "members involved": worst(({ members }) => members.size),
      "frames per alert": perAlert(worst(({ frames }) => frames)),
      "commits per alert": perAlert(worst(({ commits }) => commits)),
      "full sync, bytes per alert and member": Math.round(synced.bytes / alerts / size),
      "idle pings/s per member": (pings / IDLE_SECONDS / size).toFixed(1),
    },
  };
}

const results = values.members.split(",").map((size) => measure(Number(size)));
console.table(results.map(({ traffic }) => traffic));
console.table(results.map(({ work }) => work));
