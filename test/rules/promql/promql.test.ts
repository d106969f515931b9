import { expect, test } from "bun:test";
import { makeTickEnvironment } from "#engine/tick-environment.ts";
import { VirtualClock } from "#lib/clock.ts";
import { promqlAdvisories } from "#rules/promql/advisories.ts";
import { labelMismatch } from "#rules/promql/label-matching.ts";
import { loadSelectorNeeds } from "#rules/promql/selectors.ts";
import { loadPromParser } from "#rules/promql/syntax.ts";

const parse = await loadPromParser();
const needsOf = await loadSelectorNeeds(() => false);

test.each([
  ['rate(a{z="1", job = "x"}[5m]) / on(job) b > 1', [['a{job="x",z="1"}'], ["b"]]],
  ["a > 1 unless b", [["a"]]],
  [
    "a > 1 or b > 1 and c",
    [
      ["a", "b"],
      ["a", "c"],
    ],
  ],
  ["absent(a) and on() b", [["b"]]],
  ["a == 0 or absent_over_time(a[5m])", []],
  ["(sum(a) OR vector(0)) < 1", []],
  ["max_over_time((-a offset 1h)[1h:1m] @ end())", [["a offset 1h"]]],
  ['sum(rate(a{code=~"5.."}[5m])) / sum(rate(a[5m]))', [["a"]]],
  ['{"a.b", x!=""} # comment', [['{"a.b",x!=""}']]],
  ["count(ALERTS) > 1 and pod_waiting_reason", []],
  ['rate({app="a"} |= "error" [5m])', undefined],
])("%s needs the series of %j", (text, expected) => {
  expect(needsOf({ text, cluster: "" })?.map(({ selectors }) => selectors)).toEqual(expected);
});

test.each([
  ["sum by (job) (a) / sum by (pod) (b)", "job"],
  ["a / sum(b)", "instance"],
  ["a > 1 and hour() > 9", "instance"],
  ["sum without (pod) (a) * on(pod) b", "pod"],
  ["sum by (job) (a) / sum(b) by (job)", undefined],
  ["a / scalar(sum(b)) > 2 * time()", undefined],
  ["a > 1 and on() hour() > 9", undefined],
  ["a / ignoring(instance) group_left sum without (instance) (a)", undefined],
  ["histogram_quantile(0.9, sum by (le, job) (a)) > sum by (job) (b)", undefined],
  ['label_replace(sum(a), "x", "1", "", "") * on(x) b', undefined],
  ["job:a:sum / sum by (job) (b)", undefined],
  ["topk(3, a) / b or sum(c)", undefined],
])("the sides of %s differ in the label %p", (text, label) => {
  expect(labelMismatch(parse(text))?.match(/no label (\w+)/)[1]).toBe(label);
});

test("one advisory lists the rules without data, and others name short ranges and $value", async () => {
  const rules = {
    copied: `'up{env="p", job="other"} == 0')`,
    copiedToo: `'up{job="other"} > 1')`,
    raid: "'raid > 1')",
    optional: "'raid > 1').annotation('kapacitor_input', 'optional')",
    short: "'rate(up[1m]) > 1')",
    valued: "'up > 1').label('level', '{{ $value }}')",
  };
  const tasks = Object.entries(rules).map(([id, rest]) => {
    return { id, vars: {}, script: `batch|queryProm(${rest}.every(1m)|alert().crit(lambda: TRUE)` };
  });
  const present = ["up", 'up{env="p"}', "count_over_time(up[15m]) >= 3"];
  const countNow = async (_, texts) => new Map(texts.map((one) => [one, +present.includes(one)]));
  const environment = makeTickEnvironment({ handlers: [] });
  const deps = {
    clock: new VirtualClock(),
    environment,
    probes: { countNow },
    isLogQuery: () => false,
  };
  expect(await promqlAdvisories(tasks, deps)).toEqual([
    '3 rules have no data and cannot fire: copied, copiedToo (job="other" excludes every series); raid (there is no metric raid)',
    expect.stringMatching(/^task valued, line 1: the label level uses \$value/),
    expect.stringMatching(/^task short, line 1: rate\(\) needs two samples/),
  ]);
});
