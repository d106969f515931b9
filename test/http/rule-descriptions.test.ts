/** What the list of rules and the preview of a silence say about each rule. */

import { expect, test } from "bun:test";
import { createApp } from "#http/app.ts";
import { DefinitionWorld } from "#test/cli/apply/world.ts";

const stream = (rest) => `dbrp "d"."r"\nstream|from().measurement('cpu').groupBy('host')${rest}`;
const FILES = {
  "rules/r.yml": `groups:
- name: r
  rules:
  - {alert: Load, expr: load > 5, for: 10m, labels: {severity: critical, env: prod}}
  - {alert: Down, expr: up == 0, labels: {severity: warning, env: test}}
`,
  "tasks/cpu.tick": stream(`|alert().warn(lambda: "v" > 1).crit(lambda: "v" > 2).topic('t')`),
  "tasks/gone.tick": stream("|deadman(0.0, 1m).topic('t')"),
  "tasks/gone.yaml": "status: disabled",
  "tasks/out.tick": stream("|httpOut('o')"),
};

async function request(path, body) {
  await using world = await DefinitionWorld.clustered();
  world.write(FILES);
  expect((await world.run("apply DIR")).code).toBe(0);
  const options = body && { method: "POST", body: JSON.stringify(body) };
  const url = `http://localhost/kapacitor/v1${path}`;
  return (await createApp(world.services).handle(new Request(url, options))).json();
}

test("each task has its condition, and only a Prometheus rule has YAML", async () => {
  const tasks = ["r.Load", "cpu", "gone", "out", "missing"].map((id) => `task=${id}`).join("&");
  expect((await request(`/rule-conditions?yaml=true&${tasks}`)).rules).toEqual([
    {
      task: "r.Load",
      condition: "load > 5 for 10m",
      yaml: expect.stringContaining("- alert: Load"),
    },
    { task: "cpu", condition: 'cpu: critical if "v" > 2, warning if "v" > 1' },
    { task: "gone", condition: "cpu: too few points" },
    { task: "out", condition: "" },
  ]);
});

test.each([
  ["alertname=Load", { "r.Load": [] }],
  ["env=prod", { "r.Load": [], cpu: ["env=prod"] }],
  ["severity=warning host=db1", { "r.Down": ["host=db1"], cpu: ["severity=warning", "host=db1"] }],
  ["topic=t", { cpu: [] }],
  ["alertname=Lod", {}],
])(
  "the preview of %s lists the enabled rules that can match, before any alert fires",
  async (text, expected) => {
    const { rules = [] } = await request("/alerts/silences/preview", { matchers: text.split(" ") });
    expect(Object.fromEntries(rules.map(({ task, only }) => [task, only]))).toEqual(expected);
  },
);

test("the preview lists a pending alert that matches", async () => {
  await using world = await DefinitionWorld.clustered();
  const pending = (host) => ({ topic: "t", id: host, level: 3, tags: { host }, values: {} });
  world.services.clusterTasks.ruleStatus = async () => [
    { task: "cpu", counts: { pending: 2 }, examples: [pending("db1"), pending("db2")] },
  ];
  const body = JSON.stringify({ matchers: ["host=db1", "severity=critical"] });
  const url = "http://localhost/kapacitor/v1/alerts/silences/preview";
  const response = await createApp(world.services).handle(
    new Request(url, { method: "POST", body }),
  );
  expect(await response.json()).toMatchObject({ alerts: 1, examples: [{ id: "db1" }], hints: [] });
});
