/** `bench effects`: what the report of effects costs for a change of every rule. */

import { PrometheusMock } from "../lab/prometheus-mock.ts";
import { BenchDaemon } from "./bench-daemon.ts";
import { prometheusConfig, writeFiles } from "./rule-files.ts";

const RULES_PER_FILE = 100;
const BY_SEVERITY = {
  source_matchers: ["severity = critical"],
  target_matchers: ["severity = warning"],
  equal: ["alertname", "instance"],
};

/** The new labels of each rule. */
const CHANGES: Readonly<Record<string, object>> = {
  "a new label": { env: "prod" },
  "a change that ends the inhibition": { severity: "info" },
};

export async function benchEffects(count: number): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const prometheus = stack.adopt(new PrometheusMock(), (mock) => mock.close());
  const daemon = stack.use(await BenchDaemon.start({ config: prometheusConfig(prometheus) }));
  for (const inhibitions of [[], [BY_SEVERITY]]) {
    await daemon.command("apply", writeFiles(daemon, filesOf(count, inhibitions, {})));
    for (const [name, labels] of Object.entries(CHANGES)) {
      const directory = writeFiles(daemon, filesOf(count, inhibitions, labels));
      const before = daemon.cpuSeconds();
      await daemon.command("apply", "-dry-run", directory);
      const seconds = daemon.cpuSecondsSince(before).toFixed(2);
      console.log(
        `${count} rules, ${inhibitions.length} inhibitions, ${name}: ${seconds} s of CPU`,
      );
    }
  }
}

function filesOf(
  count: number,
  inhibitions: readonly object[],
  labels: object,
): Record<string, unknown> {
  const all = Array.from({ length: count }, (_, i) => ({
    alert: `Rule${i}`,
    expr: `metric${i} > 1`,
    labels: { severity: i % 2 === 0 ? "critical" : "warning", ...labels },
  }));
  const files = [...Map.groupBy(all, (_, i) => Math.floor(i / RULES_PER_FILE))].map(
    ([name, rules]) => [`rules/${name}.yml`, { groups: [{ name: "all", interval: "1h", rules }] }],
  );
  const routes = {
    route: { receiver: "ops" },
    receivers: [{ name: "ops" }],
    inhibit_rules: inhibitions,
  };
  return { ...Object.fromEntries(files), "alertmanager.yml": routes };
}
