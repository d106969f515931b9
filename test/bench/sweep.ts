/**
 * Measures the CPU time of one sweep of the notification log at rest.
 *
 *   bun test/bench/sweep.ts [OPEN_ALERTS]
 */

import { logTo } from "#lib/log.ts";
import { DBRP, scriptOf, specOf } from "#test/sim/histories/definitions.ts";
import { Receivers } from "#test/sim/histories/receivers.ts";
import { SimCluster } from "#test/sim/histories/sim-cluster.ts";

const count = Number(process.argv[2] ?? 100_000);
const revision = { moves: 0, edits: 0 };

// The simulator drains microtasks itself, so it must not start within one.
setTimeout(() => {
  const receivers = new Receivers(
    () => 0,
    () => undefined,
  );
  const log = logTo(() => {});
  const cluster = new SimCluster(1, 1, () => ({ receivers, log, onStorageOperation() {} }));
  cluster.form();
  const handler = { id: "h", task: "changes", match: "" } as const;
  cluster.call(async ({ tasks: { tasks, handlers } }) => {
    const script = scriptOf(handler, revision).replace(/\.receiver\(.*/, "");
    const task = { id: "changes", script, templateId: "", dbrps: [DBRP], vars: {} };
    await tasks.create({ ...task, status: "enabled" });
    await handlers.create(specOf(handler, revision), true);
  });
  for (let first = 0; first < count; first += 1_000) {
    const hosts = Array.from({ length: 1_000 }, (_, i) => first + i);
    const lines = hosts.map((host) => `changes,dc=eu,host=h${host} level=3i,tick=0i`);
    const body = new TextEncoder().encode(lines.join("\n"));
    cluster.call(({ engine }) => engine.write({ ...DBRP, precision: "ms", body }));
    cluster.runUntil(() => receivers.notifications.length >= first + 1_000);
  }
  cluster.run(5_000);
  for (let round = 0; round < 5; round++) {
    Bun.gc(true);
    const before = process.cpuUsage();
    const { records, overdue } = cluster.call(({ alerts }) => alerts.reports.audit());
    const { user, system } = process.cpuUsage(before);
    console.log(`${records} records, ${overdue} overdue: ${(user + system) / 1_000} ms of CPU`);
  }
}, 0);
