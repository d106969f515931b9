/**
 * Measures the RPC traffic per alert in a simulated cluster, in which every member gets every point.
 *
 *   ./scripts/bench traffic [--members 3,6,12] [--redundancy 0] [--alerts 50] [--burst 1] [--slow]
 *
 * The members run the daemon's services on virtual time. `--burst` is the number of alerts per write.
 * The default of one is the worst case, because no messages are batched. The traffic of an idle
 * cluster is subtracted, and the periodic full sync is off. With `--slow`, the receiver takes 1.7 s to respond.
 */

import { parseArgs } from "node:util";
import { silentLog } from "#lib/log.ts";
import { DBRP } from "../sim/histories/definitions.ts";
import { Receivers } from "../sim/histories/receivers.ts";
import { SimCluster, serverOf } from "../sim/histories/sim-cluster.ts";

const SCRIPT = `stream|from().measurement('cpu').groupBy('host')
  |alert().id('{{ index .Tags "host" }}').crit(lambda: "idle" < 10).stateChangesOnly().topic('cpu')`;
const WRITE_EVERY_MS = 2_000;
const WARM_UP_WRITES = 5;

/** When a member gets a point, in ms. `rank` is its place among the owners, and `random` is below 1. */
const ORDERS: Readonly<Record<string, (rank: number, random: number) => number>> = {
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

function measure(size: number): Record<string, string | number> {
  const receivers = new Receivers(
    () => cluster.clock.now,
    () => (values.slow ? "slow" : undefined),
  );
  const cluster = new SimCluster(1, size, () => ({
    receivers,
    log: silentLog,
    settings: { fullSyncIntervalMs: 86_400_000 },
    onStorageOperation() {},
  }));
  for (const member of cluster.members) member.redundancy = Number(values.redundancy);
  cluster.form();
  cluster.call(async ({ tasks: { tasks, handlers } }) => {
    const task = { id: "cpu", script: SCRIPT, cluster: true, templateId: "", vars: {} };
    await tasks.create({ ...task, dbrps: [DBRP], status: "enabled" });
    const handler = { id: "h", topic: "cpu", kind: "receiver", match: "", options: { name: "h" } };
    await handlers.create(handler, true);
  });
  cluster.run(30_000);
  const { ranking } = cluster.call(async (server) => server.cluster.ownership.owners("cpu"));
  let hosts = 0;

  function write(delayOf: (rank: number, random: number) => number): void {
    const time = Math.floor((cluster.members[0]?.wallOffsetMs ?? 0) + cluster.clock.now);
    const lines = Array.from({ length: burst }, () => `cpu,host=server-${++hosts} idle=3 ${time}`);
    const body = new TextEncoder().encode(lines.join("\n"));
    for (const member of cluster.members) {
      const deliver = () => void serverOf(member)?.engine.write({ ...DBRP, precision: "ms", body });
      const delayMs = delayOf(ranking.indexOf(member.id), cluster.random.float());
      cluster.clock.after(delayMs, () => member.run(deliver));
    }
    cluster.run(WRITE_EVERY_MS);
  }

  const idleFrom = cluster.network.streamBytes;
  cluster.run(writes * WRITE_EVERY_MS);
  const idleBytes = cluster.network.streamBytes - idleFrom;
  const row: Record<string, string | number> = { members: size };
  for (const [order, delayOf] of Object.entries(ORDERS)) {
    for (let i = 0; i < WARM_UP_WRITES; i++) write(delayOf);
    const before = cluster.network.streamBytes;
    for (let i = 0; i < writes; i++) write(delayOf);
    const bytes = (cluster.network.streamBytes - before - idleBytes) / (writes * burst);
    row[order] = `${(bytes / 1_000).toFixed(1)} KB`;
  }
  return { ...row, alerts: hosts, notifications: receivers.notifications.length };
}

console.table(values.members.split(",").map((size) => measure(Number(size))));
