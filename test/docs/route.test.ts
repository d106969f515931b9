/** The example route in the manual, tested through to the recovery. */

import { expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCli } from "#test/cli/support.ts";
import { stepsOf } from "./session.ts";

test("the route for Prometheus alerts sends a team's critical alert and its recovery", async () => {
  const [handler] = stepsOf(readFileSync("docs/migrate-from-prometheus.md", "utf8")).flatMap(
    (step) => ("file" in step && step.file.endsWith("infra.yaml") ? [step.text] : []),
  );
  const series = [
    "team=infra,severity=critical",
    "team=infra,severity=warning",
    "team=web,severity=critical",
  ];
  const points = (value: number, time: string): string =>
    series.map((tags) => `up,${tags} value=${value} ${time}`).join("\n");
  const directory = mkdtempSync(join(tmpdir(), "kapacitor-route-"));
  const path = join(directory, "route.case");
  await Bun.write(
    path,
    `-- task --
stream|from().groupBy(*)|alert()
    .id('{{ index .Tags "team" }}/{{ index .Tags "severity" }}')
    .warn(lambda: "value" == 0.0)
    .crit(lambda: "value" == 0.0 AND "severity" == 'critical')
    .topic('prometheus')
-- handlers --
${handler}-- in --
${points(0, "10s")}
${points(1, "20s")}
-- sent --
infra: infra/critical is CRITICAL
infra: infra/critical is OK
`,
  );
  const { out } = await runCli(["kapacitor", "test", path]);
  rmSync(directory, { recursive: true });
  expect(out).toBe("1 passed, 0 failed\n");
});
