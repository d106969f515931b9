/** Writes the directories that benchmarks pass to `kapacitor apply`. */

import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { PrometheusMock } from "../lab/prometheus-mock.ts";
import type { BenchDaemon } from "./bench-daemon.ts";

const RULES_PER_FILE = 16;

export const prometheusConfig = ({ url }: PrometheusMock): string =>
  `[[prometheus]]\n  url = "${url}"`;

/** Writes each value as YAML below the daemon's directory, and returns the folder to apply. */
export function writeFiles(daemon: BenchDaemon, files: Readonly<Record<string, unknown>>): string {
  const directory = mkdtempSync(join(daemon.directory, "wanted-"));
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(join(directory, path, ".."), { recursive: true });
    writeFileSync(join(directory, path), Bun.YAML.stringify(content, null, 2));
  }
  return directory;
}

/** Writes Prometheus rules that are numbered from `first`, and returns the folder to apply. */
export function writeRules(
  daemon: BenchDaemon,
  count: number,
  { first = 0, interval = "1m", hold = "5m" } = {},
): string {
  const all = Array.from({ length: count }, (_, i) => first + i).map((i) => ({
    alert: `Rule${i}`,
    expr: `rate(errors_total{job="job${i}"}[5m]) > ${i}`,
    for: hold,
    labels: { severity: "warning" },
    annotations: { summary: "{{ $labels.instance }} has {{ $value }} errors per second" },
  }));
  const files = Object.entries(Object.groupBy(all, (_, i) => Math.floor(i / RULES_PER_FILE))).map(
    ([name, rules]) => [
      `rules/${first}-${name}.yml`,
      { groups: [{ name: `group${name}`, interval, rules }] },
    ],
  );
  return writeFiles(daemon, Object.fromEntries(files));
}
