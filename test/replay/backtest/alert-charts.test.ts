import { expect, test } from "bun:test";
import { CRITICAL } from "#alert/level.ts";
import { VirtualClock } from "#lib/clock.ts";
import { splitComparison } from "#lib/formats/promql.ts";
import { silentLog } from "#lib/log.ts";
import { AlertCharts } from "#replay/backtest/alert-charts.ts";
import { CHART_BACKOFF_MS, CHART_BACKTESTS_MAX, CHARTS_MAX } from "#replay/backtest/limits.ts";
import { event } from "#test/alert/support.ts";

const NOW = 1_800_000_000_000;

function chartsWith(node = {}, error = undefined) {
  const clock = new VirtualClock({ ms: NOW, ns: 0 });
  const runs = [];
  const series = ["a", "b"].map((host, i) => ({
    group: `host=${host}`,
    name: "cpu",
    tags: { host },
    times: [NOW - 2_000, NOW - 1_000],
    values: [i, i],
  }));
  const levels = [{ level: "CRITICAL", operator: ">", value: 90 }];
  const alerts = [{ field: "usage", levels, held: null, events: [], series, ...node }];
  const charts = new AlertCharts({
    clock,
    log: silentLog,
    language: { evaluate: () => ({ nodes: [] }), parseVars: () => ({}) },
    task: (id) => (id === "" ? undefined : { id, script: "", vars: {}, dbrps: [] }),
    backtests: {
      async run({ id }) {
        runs.push(id);
        if (error) throw error;
        return Bun.gzipSync(JSON.stringify({ alerts }));
      },
    },
  });
  const chartOf = (taskName = "t", host = "b") =>
    charts.chartOf([
      event({
        taskName,
        level: CRITICAL,
        tags: { host },
        fields: { usage: 95 },
        time: clock.now(),
      }),
    ]);
  return { chartOf, clock, runs };
}

test("a chart has the alert's own series, which ends with the value that raised it", async () => {
  const { chartOf } = chartsWith();
  expect(await chartOf()).toEqual({
    name: "usage",
    series: [{ times: [NOW - 2_000, NOW - 1_000, NOW], values: [1, 1, 95] }],
    thresholds: [{ level: CRITICAL, value: 90, isLowerBound: false }],
  });
  expect([await chartOf("t", "unknown"), await chartOf("")]).toEqual([undefined, undefined]);
});

test("a rule with a duration shows the threshold of the value, and not the duration", async () => {
  const { chartOf } = chartsWith({ held: { operator: "<", value: 5 } });
  expect((await chartOf()).thresholds).toEqual([{ level: CRITICAL, value: 5, isLowerBound: true }]);
});

test("a storm of one task causes one backtest, and a limited number of charts", async () => {
  const { chartOf, runs } = chartsWith();
  const all = await Promise.all(Array.from({ length: 1_000 }, () => chartOf()));
  expect([runs.length, all.filter(Boolean).length]).toEqual([1, CHARTS_MAX]);
});

test("a storm of many tasks causes a limited number of backtests per minute", async () => {
  const { chartOf, clock, runs } = chartsWith();
  await Promise.all(Array.from({ length: 1_000 }, (_, i) => chartOf(`t${i}`)));
  expect(runs.length).toBe(CHART_BACKTESTS_MAX);
  await clock.advance(60_000);
  expect(await chartOf("later")).toBeDefined();
});

test("a task whose backtest fails is not tried again for a while", async () => {
  const { chartOf, clock, runs } = chartsWith({}, new Error("connection refused"));
  expect(await chartOf()).toBeUndefined();
  await clock.advance(CHART_BACKOFF_MS - 1);
  await chartOf();
  expect(runs.length).toBe(1);
  await clock.advance(1);
  await chartOf();
  expect(runs.length).toBe(2);
});

test.each([
  ["rate(a[5m]) / b > 0.5", { query: "rate(a[5m]) / b", operator: ">", value: 0.5 }],
  ['(up{job="a > 1"} == 0)', { query: 'up{job="a > 1"}', operator: "==", value: 0 }],
  ["a<=-1e3", { query: "a", operator: "<=", value: -1000 }],
  ["a > 1 and b > 2", undefined],
  ["a > bool 1", undefined],
  ["a > b", undefined],
  ["a > 2 * 3", undefined],
  ["absent(a > 1)", undefined],
])("the condition of %s is %j", async (query, expected) => {
  expect(await splitComparison(query)).toEqual(expected);
});
