/** Prometheus' rule files, by the program as it is shipped: what alerts, and what `/api/v1/rules` answers. */

import { afterEach, expect, test } from "bun:test";
import type { LoneDaemon } from "#scripts/lab/lone-daemon.ts";
import { PrometheusMock } from "#scripts/lab/prometheus-mock.ts";
import { until } from "#test/support/until.ts";
import { ruleSite } from "./rule-site.ts";

const undo: (() => unknown)[] = [];
afterEach(async () => {
  for (const step of undo.splice(0).reverse()) await step();
});

const RULES = `
groups:
- name: targets
  interval: 1s
  rules:
  - alert: TargetDown
    expr: up == 0
    for: 2s
    labels: {severity: page}
    annotations:
      summary: '{{ $labels.job }} is down ({{ $value }})'
`;

async function api(daemon: LoneDaemon, path: string) {
  const answer = await fetch(`${daemon.url}/api/v1/${path}`);
  return (await answer.json()) as { readonly data: Record<string, unknown[]> };
}

test("a rule is pending, fires and resolves, and the Prometheus API shows that", async () => {
  const mock = new PrometheusMock();
  undo.push(() => mock.close());
  mock.series = [{ metric: { __name__: "up", job: "node" }, value: "0" }];
  const { daemon, events } = await ruleSite({ url: mock.url, rules: RULES, undo });
  const alert = {
    labels: { alertname: "TargetDown", job: "node", severity: "page" },
    annotations: { summary: "node is down (0)" },
    value: "0e+00",
  };
  const alertsAre = (state: string) => async () => {
    const { data } = await api(daemon, "alerts");
    return Bun.deepMatch({ alerts: [{ ...alert, state }] }, data);
  };
  await until("the alert waits", alertsAre("pending"));
  await until("the alert fires", alertsAre("firing"));
  const { data } = await api(daemon, "rules?type=alert");
  expect(data).toMatchObject({
    groups: [
      {
        name: "targets",
        file: "test",
        interval: 1,
        limit: 0,
        rules: [
          {
            name: "TargetDown",
            query: "up == 0",
            duration: 2,
            keepFiringFor: 0,
            state: "firing",
            health: "ok",
            type: "alerting",
            alerts: [alert],
            labels: { severity: "page" },
            annotations: { summary: "{{ $labels.job }} is down ({{ $value }})" },
          },
        ],
      },
    ],
  });
  mock.series = [];
  await until("the recovery", () => events().length === 2);
  expect(events().map(({ level, message }) => [level, message])).toEqual([
    ["CRITICAL", "CRITICAL: node is down (0)"],
    ["OK", "OK: node is down (0)"],
  ]);
  expect((await api(daemon, "alerts")).data).toEqual({ alerts: [] });
});

test("the Prometheus API shows a rule as failing while it exceeds the limit of its group", async () => {
  const mock = new PrometheusMock();
  undo.push(() => mock.close());
  mock.series = ["a", "b"].map((job) => ({ metric: { __name__: "up", job }, value: "0" }));
  const rules = RULES.replace("  rules:", "  limit: 1\n  rules:");
  const { daemon } = await ruleSite({ url: mock.url, rules, undo });
  const ruleIs = (rule: object) => async () =>
    Bun.deepMatch({ groups: [{ rules: [rule] }] }, (await api(daemon, "rules")).data);
  const lastError = "exceeded limit of 1 with 2 alerts";
  await until("the rule fails", ruleIs({ health: "err", lastError }));
  mock.series = mock.series.slice(1);
  await until("the rule works", ruleIs({ health: "ok" }));
});
