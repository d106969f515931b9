/** State that lacks the points of a crash resolves nothing, and fires on no low count or sum. */

import { expect, test } from "bun:test";
import { levelName } from "#alert/level.ts";
import { SeededRandom } from "#lib/random.ts";
import { seeds } from "#test/support/seeds.ts";
import { type Plan, randomPlan, STREAM } from "./plan.ts";
import { Play } from "./play.ts";

const windowOf = (period, every = 5) =>
  `${STREAM}|window().period(${period}s).every(${every}s).align().fillPeriod()`;

/** All members crash together. Returns each task's changes of host `a`, as a level and a second. */
function afterCrash(scripts, plan: Partial<Plan>, { atMs = 100_000, forMs = 10_000 } = {}) {
  const { members = 1, seconds = 200 } = plan;
  const tasks = Object.entries(scripts).map(([id, script]) => ({ id, script }));
  const faults = Array.from({ length: members }, (_, member) => ({
    kind: "kill",
    member,
    atMs,
    forMs: forMs + 3_000 * member,
  }));
  const whole = { ...randomPlan(1, members), redundancy: 0, valueAt: () => 2, tasks, faults };
  const histories = new Play({ ...whole, ...plan }).runUntil(seconds).histories();
  const changesOf = (id) =>
    (histories.get(`${id} a`) ?? [])
      .filter(({ level }, i, all) => level !== all[i - 1]?.level)
      .map(({ atMs, level }) => [levelName(level), Math.floor(atMs / 1_000)]);
  return Object.fromEntries(tasks.map(({ id }) => [id, changesOf(id)]));
}

test.each(seeds(4, 100))("a crash changes no level while the data is steady (seed %i)", (seed) => {
  const random = new SeededRandom(seed);
  const period = 20 + 5 * random.below(6);
  const window = windowOf(period, [5, period][random.below(2)]);
  const changes = afterCrash(
    {
      high: `${window}|sum('v')|alert().crit(lambda: "sum" > ${2 * period - 3})`,
      lowSum: `${window}|sum('v').as('s')|alert().crit(lambda: "s" < ${2 * period - 3})`,
      lowCount: `${window}|count('v')|alert().crit(lambda: "count" < ${period - 1})`,
    },
    { seed, members: 1 + (seed % 2), seconds: 260 },
    { atMs: 100_000 + random.below(60_000), forMs: 3_000 + random.below(20_000) },
  );
  expect(changes).toEqual({ high: [["CRITICAL", expect.any(Number)]], lowSum: [], lowCount: [] });
});

test("an alert that has fired since the last snapshot is not resolved by that snapshot's points", () => {
  const { average, mean } = afterCrash(
    {
      mean: `${windowOf(20)}|mean('v')|alert().crit(lambda: "mean" > 1.5)`,
      average: `${STREAM}|movingAverage('v', 10).as('v')|alert().crit(lambda: "v" > 1.5)`,
    },
    { valueAt: (_, second) => (second < 70 ? 0 : 2) },
    { atMs: 95_000, forMs: 2_000 },
  );
  expect([mean, average].map((changes) => changes.map(([level]) => level))).toEqual([
    ["CRITICAL"],
    ["CRITICAL"],
  ]);
});

test("other conditions fire at once after a crash", () => {
  const window = windowOf(60);
  const changes = afterCrash(
    {
      max: `${window}|max('v')|alert().crit(lambda: "max" > 50)`,
      sum: `${window}|sum('v')|alert().crit(lambda: "sum" > 300)`,
      either: `${window}|sum('v')|alert().crit(lambda: "sum" > 300 OR "sum" < 10)`,
    },
    { valueAt: (_, second) => (second < 112 ? 2 : 100) },
  );
  const fires = [["CRITICAL", 115]];
  expect(changes).toEqual({ max: fires, sum: fires, either: fires });
});

test("a deadman and missing data fire within the window that follows a crash", () => {
  const window = `${windowOf(120)}|count('v')`;
  const { deadman, missing } = afterCrash(
    {
      deadman: `${STREAM}|deadman(0.0, 10s)`,
      missing: `${window}|alert().crit(lambda: "count" < 5).missingData('fire', 20s)`,
    },
    { valueAt: (host, second) => (host === "a" && second > 215 ? undefined : 2), seconds: 280 },
    { atMs: 200_000 },
  );
  expect([deadman, missing].map((changes) => changes.map(([level]) => level))).toEqual([
    ["CRITICAL"],
    ["CRITICAL"],
  ]);
});

test.each([
  ["one window", 30, 30],
  ["five minutes", 600, 300],
])("a real recovery and a real low sum wait for at most %s", (_, period, waitS) => {
  const window = `${windowOf(period)}|sum('v')`;
  const crashS = period + 100;
  const { high, low } = afterCrash(
    {
      high: `${window}|alert().crit(lambda: "sum" > ${2 * period - 3})`,
      low: `${window}|alert().crit(lambda: "sum" < ${2 * period - 3})`,
    },
    { valueAt: (_, second) => (second < crashS ? 2 : 0), seconds: crashS + waitS + 40 },
    { atMs: 1_000 * crashS },
  );
  expect([...high, ...low].map(([level]) => level)).toEqual(["CRITICAL", "OK", "CRITICAL"]);
  // The server is back after ten seconds, and a window ends every five.
  for (const [, second] of [high[1], low[0]]) expect(second - crashS - waitS).toBeWithin(10, 16);
});

test("a sender's pause is no gap, so its low count fires at once", () => {
  const { low } = afterCrash(
    { low: `${windowOf(30)}|count('v')|alert().crit(lambda: "count" < 25)` },
    { faults: [], valueAt: (_, second) => (second >= 100 && second < 110 ? undefined : 2) },
  );
  expect(low[0]).toEqual(["CRITICAL", 115]);
});
