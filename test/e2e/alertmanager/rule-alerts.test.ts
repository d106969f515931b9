/** Alerts of rule files and posted alerts, which share the routes of one `alertmanager.yml`. */

import { afterEach, expect, test } from "bun:test";
import { PrometheusMock } from "#scripts/lab/prometheus-mock.ts";
import { until } from "#test/support/until.ts";
import { ruleSite } from "../sources/rule-site.ts";

const undo: (() => unknown)[] = [];
afterEach(async () => {
  for (const step of undo.splice(0).reverse()) await step();
});

const RULES = `groups:
- name: hosts
  interval: 1s
  rules:
  - {alert: Down, expr: up == 0, annotations: {summary: '{{ $labels.instance }} is down'}}
`;

test("a rule's alert is routed, and inhibits a posted alert across a restart until it resolves", async () => {
  const mock = new PrometheusMock();
  undo.push(() => mock.close());
  mock.series = [{ metric: { __name__: "up", instance: "db1" }, value: "0" }];
  const sent: string[] = [];
  const hooks = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    async fetch(request) {
      const { commonAnnotations, status } = await request.json();
      sent.push(`${status}: ${commonAnnotations.summary}`);
      return new Response();
    },
  });
  undo.push(() => hooks.stop(true));
  const { change, daemon } = await ruleSite({ url: mock.url, rules: RULES, undo });
  change({
    "alertmanager.yml": `route: {receiver: ops, group_by: ["..."], group_wait: 0s, group_interval: 1s}
receivers: [{name: ops, webhook_configs: [{url: "${hooks.url}"}]}]
inhibit_rules: [{source_match: {alertname: Down}, target_match: {alertname: Slow}, equal: [instance]}]
`,
  });
  const post = async (instance: string): Promise<void> => {
    const annotations = { summary: `${instance} is slow` };
    const body = JSON.stringify([{ labels: { alertname: "Slow", instance }, annotations }]);
    expect((await fetch(`${daemon.url}/api/v2/alerts`, { method: "POST", body })).ok).toBe(true);
  };
  await until("the rule's alert is sent", () => sent.length === 1);
  await post("db1");
  await daemon.restart();
  await post("db2");
  await until("the other host's alert is sent", () => sent.includes("firing: db2 is slow"));
  expect(sent).not.toContain("firing: db1 is slow");
  mock.series = [];
  await until("the inhibited alert is sent", () => sent.includes("firing: db1 is slow"));
  await until("the recovery is sent", () => sent.includes("resolved: db1 is down"));
});
