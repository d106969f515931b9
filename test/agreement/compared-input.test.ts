import { expect, test } from "bun:test";
import { ComparedInput } from "#agreement/compared-input.ts";
import { InputLog } from "#engine/replication/input-log.ts";
import { VirtualClock } from "#lib/clock.ts";
import { makeSeries } from "#model/series.ts";

/** An input that has received one series at these times. */
function inputOf(times) {
  const clock = new VirtualClock();
  const log = new InputLog({ dbrps: [], measurements: new Set() }, clock, () => {});
  const series = makeSeries("db", "rp", "m", { host: "a" });
  for (const timeMs of times) log.push({ series, timeMs, timeNs: 0, values: [1] });
  return new ComparedInput("m", log, 10_000);
}

test.each([
  ["has the same points", [1, 2, 3], false],
  ["is further", [1, 2, 3, 4, 5], false],
  ["has lost a point", [1, 3], true],
  ["has lost a point, and is further", [1, 3, 4], true],
  ["got points out of order, and is further", [1, 3, 2, 4], true],
])("a donor is declined only if its data is worse: it %s", (_name, times, isDeclined) => {
  const scores = [...inputOf(times).log.tallies.all()].map(({ id, newest, sum }) => ({
    series: id,
    time: newest,
    score: sum,
  }));
  expect(inputOf([1, 2, 3]).declines(scores, 0)).toBe(isDeclined);
});
