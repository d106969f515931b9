/** Evaluates the manual's SLO rules with promtool, on three days of ordinary traffic and then a problem. */

import { afterAll, describe, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SeededRandom } from "#lib/random.ts";
import { missingProgram } from "#scripts/lab/real-server.ts";
import { stepsOf } from "./session.ts";

const FILES = ["alerts/rules/slo-records.yml", "alerts/rules/slo.yml"];
/** In minutes, like all times here. */
const [HOUR, BEGIN] = [60, 3 * 24 * 60];

const directory = mkdtempSync(join(tmpdir(), "kapacitor-slo-"));
afterAll(() => rmSync(directory, { recursive: true }));

/** Each job's share of failed requests since the problem began, and which alerts fire when. */
const JOBS = {
  ordinary: { share: () => 0, firing: {} },
  outage: { share: (at) => (at < 20 ? 1 : 0), firing: { FastBurn: [5, 20, 45], SlowBurn: [120] } },
  // Too few errors for the window of one hour.
  degraded: { share: () => 0.01, firing: { FastBurn: [600, 900], SlowBurn: [600, 900] } },
  leaking: { share: () => 0.004, firing: { SlowBurn: [900] } },
};
const CHECKED = [5, 20, 45, 120, 600, 900];

/** Ordinary traffic has a few errors, and each day a deployment that fails 15 seconds of requests. */
function seriesOf(job, { share }) {
  const random = new SeededRandom(1);
  const counters = { 200: [0], 503: [0] };
  for (let at = 0; at < BEGIN + 16 * HOUR; at++) {
    const requests = 500 + 1000 * random.float();
    const usual = at % (24 * HOUR) === 20 * HOUR ? 0.25 : 0.0006 * random.float();
    const errors = Math.round(requests * Math.max(usual, at < BEGIN ? 0 : share(at - BEGIN)));
    counters[503].push(counters[503].at(-1) + errors);
    counters[200].push(counters[200].at(-1) + Math.round(requests) - errors);
  }
  return Object.entries(counters).map(([code, values]) => ({
    series: `http_requests_total{job="${job}",code="${code}"}`,
    values: values.join(" "),
  }));
}

function query(expr, at, labels) {
  const exp_samples = labels.map((one) => ({ labels: one, value: 1 }));
  return { expr, eval_time: `${BEGIN + at}m`, exp_samples };
}

describe.skipIf(missingProgram("promtool") !== undefined)("the SLO recipe", () => {
  test.each(Object.keys(JOBS))("fires only the expected alerts for the job %s", async (job) => {
    const steps = stepsOf(readFileSync("docs/recipes.md", "utf8"));
    for (const file of FILES)
      await Bun.write(join(directory, file), steps.find((one) => one.file === file).text);
    const firing = 'ALERTS{alertstate="firing"}';
    const checks = CHECKED.map((at) =>
      query(
        `group by (alertname) (${firing})`,
        at,
        Object.entries(JOBS[job].firing)
          .filter(([, times]) => times.includes(at))
          .map(([name]) => `{alertname="${name}"}`),
      ),
    );
    const before = query(`count_over_time(${firing}[3d])`, 0, []);
    const tests = [
      {
        interval: "1m",
        input_series: seriesOf(job, JOBS[job]),
        promql_expr_test: [before, ...checks],
      },
    ];
    await Bun.write(join(directory, "test.yml"), JSON.stringify({ rule_files: FILES, tests }));
    const ran = await Bun.$`promtool test rules test.yml 2>&1`.cwd(directory).nothrow().quiet();
    expect(ran.text()).toContain("SUCCESS");
  });
});
