/** Rules that are applied to a cluster: each alert is sent once, and every member shows them as Prometheus would. */

import { afterEach, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PrometheusMock } from "#scripts/lab/prometheus-mock.ts";
import { until } from "#test/support/until.ts";
import { TestCluster } from "../../../scripts/lab/cluster-lab.ts";
import { mustRun } from "../../../scripts/lab/lab.ts";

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
    labels: {severity: page}
    annotations: {summary: '{{ $labels.job }} is down'}
`;

test("a member that does not run a rule shows its alerts, too", async () => {
  const mock = new PrometheusMock();
  undo.push(() => mock.close());
  mock.series = [{ metric: { __name__: "up", job: "node" }, value: "0" }];
  const sections = `[[prometheus]]\n  url = "${mock.url}"\n`;
  const cluster = await TestCluster.open({ sections });
  undo.push(() => cluster.close());
  cluster.defineHandler(cluster.at(0), "prometheus", "hook");
  const directory = mkdtempSync(join(tmpdir(), "cluster-rules-"));
  undo.push(() => rmSync(directory, { recursive: true, force: true }));
  mkdirSync(join(directory, "rules"));
  writeFileSync(join(directory, "rules/node.yml"), RULES);
  mustRun("kapacitor", "-url", cluster.at(0).process.url, "apply", directory);

  const shown = (path: string) =>
    Promise.all(
      cluster.members.map(async ({ process }) => {
        const answer = await fetch(`${process.url}/api/v1/${path}`);
        return (await answer.json()) as Record<string, never>;
      }),
    );
  await until("every member shows the alert", async () => {
    const answers = await shown("alerts");
    return answers.every((answer) => JSON.stringify(answer).includes("node is down")) || answers;
  });
  // A member can learn of the alert before its own first evaluation.
  await until("every member knows an evaluation", async () => {
    const answers = await shown("rules");
    return !JSON.stringify(answers).includes('"health":"unknown"') || answers;
  });
  for (const rules of await shown("rules"))
    expect(rules).toMatchObject({
      data: { groups: [{ name: "targets", rules: [{ state: "firing", health: "ok" }] }] },
    });
  const runners = await Promise.all(
    cluster.members.map(async ({ process }) => {
      const answer = await fetch(`${process.url}/kapacitor/v1/debug/vars`);
      return (await answer.text()).includes("node.targets.TargetDown");
    }),
  );
  expect(runners.filter((runs) => !runs)).toHaveLength(1);
  mock.series = [];
  await until("both messages", () => cluster.webhook.received.length >= 2);
  await cluster.allSent("prometheus");
  expect(cluster.webhook.received.map(({ level }) => level)).toEqual(["CRITICAL", "OK"]);
});
