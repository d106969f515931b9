/** A rule whose points were lost in a crash says so, and one that has them stays quiet. */

import { expect, test } from "bun:test";
import { levelName } from "#alert/level.ts";
import { logTo } from "#lib/log.ts";
import { type Plan, randomPlan, STREAM } from "./plan.ts";
import { EPOCH_MS, Play } from "./play.ts";

const tasks = [
  {
    id: "sum",
    script: `${STREAM}|window().period(30s).every(5s).align()|sum('v')|alert().crit(lambda: "sum" > 5)`,
  },
  { id: "single", script: `${STREAM}|alert().crit(lambda: "v" > 1)` },
];

/** Returns each warning's task and period, in seconds of the data. */
function warningsOf(members: number, kind, failing: number[], atMs = 70_000) {
  const plan: Plan = {
    ...randomPlan(1, members),
    seconds: 100,
    redundancy: 0,
    taskRedundancy: 0,
    tasks,
    routed: undefined,
    faults: failing.map((member) => ({ kind, member, atMs, forMs: 4_000 })),
    valueAt: () => 2,
  };
  const warnings = [];
  const secondOf = (text) => Math.round((Date.parse(text) - EPOCH_MS) / 1_000);
  const log = logTo(({ message, fields: { task, from, to, reason } }) => {
    if (message.includes("can be wrong"))
      warnings.push({ task, from: secondOf(from), to: secondOf(to), reason });
  });
  const history = new Play(plan, () => log).runUntil(plan.seconds).histories().get("sum a");
  expect(new Set(history.map(({ level }) => levelName(level)))).toEqual(new Set(["CRITICAL"]));
  return warnings;
}

const CRASH = { task: "sum", reason: expect.stringContaining("crashed") };

test("after a crash, a server logs for each stateful rule the period whose points were lost", () => {
  expect(warningsOf(1, "kill", [0])).toEqual([{ ...CRASH, from: 68, to: 74 }]);
});

test("a crash before the first snapshot also logs a warning about lost points", () => {
  expect(warningsOf(1, "power off", [0], 1_200)).toMatchObject([{ ...CRASH, to: 5 }]);
});

test("if all members crash together, they log a warning about lost points", () => {
  expect(warningsOf(2, "kill", [0, 1])).toContainEqual({ ...CRASH, from: 68, to: 74 });
});

test.each([
  ["a clean restart", 1, "restart", [0]],
  ["a clean restart of all members", 2, "restart", [0, 1]],
  ["the crash of a member whose peer has the points", 2, "kill", [1]],
])("no warning about lost points is logged after %s", (_name, members, kind, failing) => {
  expect(warningsOf(members, kind, failing)).toEqual([]);
});
