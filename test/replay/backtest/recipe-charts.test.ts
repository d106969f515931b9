/** The charts of the recipes, which include the starter rules, on the data of their test cases. */

import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseLevel } from "#alert/level.ts";
import { backtestOffline } from "#daemon/offline/offline-backtest.ts";
import { parseTime } from "#lib/time.ts";
import { chartFrom } from "#replay/backtest/chart-values.ts";
import { parseCase } from "#replay/test-runner/case-file.ts";
import { event } from "#test/alert/support.ts";

const folder = mkdtempSync(join(tmpdir(), "recipe-charts-"));
afterAll(() => rmSync(folder, { recursive: true }));

/** The charted field of each recipe. The others have no chart. */
const CHARTED = {
  certificate: "days",
  cpu: "usage_idle",
  disk: "used_percent",
  "disk-forecast": "per_hour",
  "error-ratio": "percent",
  "influxdb-batch": "used",
  "influxdb3-threshold": "used",
  "log-errors": "value",
  memory: "available_percent",
  "network-errors": "errors",
  "one-per-rack": "celsius",
  "prometheus-counter": "per_second",
  "silent-host": "emitted",
};

/** Turns the input of a case into a recording. */
function recordingOf(name: string): string {
  const { sections } = parseCase(readFileSync(`docs/recipes/${name}.case`, "utf8"));
  let source = "db\nrp";
  const points = (sections.get("in") ?? "").split("\n").flatMap((line) => {
    if (line.startsWith("@from ")) source = line.slice("@from ".length).replace(" ", "\n");
    const [, point, seconds] = /^([^@#].*) (\d+)s$/.exec(line) ?? [];
    return point ? `${source}\n${point} ${seconds}000000000\n` : [];
  });
  const path = join(folder, `${name}.${sections.has("batch") ? "brpl" : "srpl"}`);
  writeFileSync(path, sections.get("batch") ?? points.join(""));
  return path;
}

const RECIPES = readdirSync("docs/recipes").flatMap((file) => /^(.*)\.case$/.exec(file)?.[1] ?? []);

test.each(RECIPES)("the chart of %s crosses its threshold, or there is none", async (name) => {
  const script = readFileSync(`docs/recipes/${name}.tick`, "utf8").replace(
    "/etc/kapacitor/thresholds",
    folder,
  );
  const files = [recordingOf(name)];
  const report = await backtestOffline({ script, vars: {}, dbrps: [], files, task: "t" });
  const charted = new Set<string>();
  for (const node of report.alerts) {
    for (const { group, id, level, time } of node.events.filter((one) => one.level !== "OK")) {
      const at = parseTime(time);
      const own = node.series.find((one) => one.group === group);
      const value = own?.values[own.times.indexOf(at.ms)];
      const fields = value === undefined ? { other: 1 } : { [node.field]: value };
      const alert = event({ id, group, fields, level: parseLevel(level), time: at });
      const chart = chartFrom(report, [alert]);
      if (chart === undefined) continue;
      charted.add(node.field);
      const [{ times, values }] = chart.series;
      const drawn = values[times.indexOf(at.ms)];
      const limit = chart.thresholds.find((one) => one.level === alert.level);
      expect(limit.isLowerBound ? drawn <= limit.value : drawn >= limit.value).toBeTrue();
    }
  }
  expect([...charted].join()).toBe(CHARTED[name] ?? "");
});
