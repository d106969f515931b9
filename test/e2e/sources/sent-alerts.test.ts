/** Debian's Prometheus sends its alerts to each member of a cluster, as to several Alertmanagers, and each is sent on once. */

import { afterEach, describe, expect, test } from "bun:test";
import { prometheusMissing, startWithRules } from "#test/support/prometheus/real-prometheus.ts";
import { until } from "#test/support/until.ts";
import { sharing, TestCluster } from "../../../scripts/lab/cluster-lab.ts";

const undo: (() => unknown)[] = [];
afterEach(async () => {
  for (const step of undo.splice(0).reverse()) await step();
});

const RULES = JSON.stringify({
  groups: [
    {
      name: "disks",
      interval: "1s",
      rules: [
        {
          alert: "DiskFull",
          expr: "disk_used > 90",
          labels: { severity: "critical" },
          annotations: { summary: "{{ $labels.disk }} is {{ $value }} % full" },
        },
      ],
    },
  ],
});

const missing = prometheusMissing();
describe.skipIf(missing !== undefined)(`Debian's Prometheus ${missing ?? ""}`, () => {
  test("sends an alert and its recovery to three members, and each is notified once", async () => {
    let used = 95;
    const target = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      fetch: () => new Response(`disk_used{disk="/var"} ${used}\n`),
    });
    undo.push(() => target.stop(true));
    const cluster = await TestCluster.open({ alert: sharing() });
    undo.push(() => cluster.close());
    cluster.defineHandler(cluster.at(0), "prometheus", "hook");
    const members = cluster.members.map(({ process }) => new URL(process.url).host);
    const prometheus = await startWithRules(`127.0.0.1:${target.port}`, RULES, members);
    undo.push(() => prometheus.close());

    await until("the alert", () => cluster.webhook.received.length > 0);
    used = 50;
    await until("its end", () => cluster.webhook.received.length > 1);
    await cluster.allSent("prometheus");
    expect(cluster.webhook.received.map(({ message }) => message)).toEqual([
      "CRITICAL: /var is 95 % full",
      "OK: /var is 95 % full",
    ]);
  });
});
