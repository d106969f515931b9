/** Warnings about nodes that do not work well with a partitioned source. */

import { expect, test } from "bun:test";
import { partitionWarnings } from "#engine/runtime/partition-lint.ts";
import { makeTickEnvironment } from "#engine/tick-environment.ts";
import { evaluateScript } from "#tick/evaluate.ts";

const environment = makeTickEnvironment({ handlers: [] });

const adviceFor = (script: string, tags: readonly string[] = ["host"]): readonly string[] =>
  partitionWarnings(evaluateScript(script, { environment }).nodes, tags);

test.each([
  "stream|from().groupBy('host')|window().period(1m).every(10s).align()|mean('v')|alert().crit(lambda: \"mean\" > 1.0)",
  'stream|from().groupBy(*)|alert().crit(lambda: "v" > 1.0).stateChangesOnly()',
  "stream|from().groupBy('dc', 'host')|derivative('v')|alert().crit(lambda: \"v\" > 1.0)",
  "stream|from()|where(lambda: \"v\" > 1.0)|eval(lambda: \"v\" * 2.0).as('w')|influxDBOut().database('x')",
  "stream|from()|groupBy('host')|changeDetect('v')|log()",
])("no warning: %s", (script) => {
  expect(adviceFor(script)).toEqual([]);
});

test.each([
  [
    "stream|from().groupBy('dc')|window().period(1m).every(1m).align()|mean('v')|alert().crit(lambda: \"mean\" > 1.0)",
    ["window2 does not group by host"],
  ],
  ['stream|from()|alert().crit(lambda: "v" > 1.0)', ["alert2 does not group by host"]],
  [
    "stream|from().groupBy('host')|window().period(1m).every(10s)|mean('v')",
    ["window2 is not aligned"],
  ],
  [
    "stream|from().groupBy('host')|window().periodCount(5).everyCount(5)|mean('v')",
    ["window2 counts points"],
  ],
  [
    "stream|from().groupBy('host')|stateDuration(lambda: \"v\" > 1.0)",
    ["state_duration2 remembers without end"],
  ],
  [
    "stream|from().groupBy('host')|alert().crit(lambda: sigma(\"v\") > 3.0)",
    ["alert2 remembers without end"],
  ],
  [
    "stream|from().groupBy('host')|alert().crit(lambda: \"v\" > 3.0).flapping(0.2, 0.5)",
    ["alert2 remembers without end"],
  ],
] as const)("warning: %s", (script, wanted) => {
  const advice = adviceFor(script);
  expect(advice.length).toBe(wanted.length);
  for (const [i, text] of wanted.entries()) expect(advice[i]).toStartWith(text);
});

test("groupings are not checked if the partitioning tags are unknown", () => {
  expect(adviceFor('stream|from()|alert().crit(lambda: "v" > 1.0)', [])).toEqual([]);
});
