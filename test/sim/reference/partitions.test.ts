/** Two partitions of two members, compared with one server that gets every point. */

import { expect, test } from "bun:test";
import { CRITICAL } from "#alert/level.ts";
import { seeds } from "#test/support/seeds.ts";
import { repeats } from "#test/support/tier.ts";
import { DBRP } from "../histories/definitions.ts";
import { differences } from "./compare.ts";
import { partitionPlan } from "./partition-plan.ts";
import { type Plan, STREAM, THRESHOLDS } from "./plan.ts";
import { Play } from "./play.ts";

test.each(repeats(seeds(1, 100), 0))(
  "two data partitions send the same alerts as a single server (seed %i)",
  (seed) => {
    expect(differences(partitionPlan(seed, 2))).toEqual([]);
  },
);

/** Host `d` moves at second 45. No member fails, and a task would run on only one of them. */
function calmPlan(scripts: Record<string, string>, valueAt: Plan["valueAt"]): Plan {
  const tasks = Object.entries(scripts).map(([id, script]) => ({ id, script }));
  return { ...partitionPlan(1, 2), seconds: 110, taskRedundancy: 1, faults: [], tasks, valueAt };
}

const SCRIPTS = {
  deadman: `${STREAM}|deadman(0.0, 5s)`,
  missing: `stream|from().measurement('m').groupBy('host')${THRESHOLDS}.missingData('fire', 6s)`,
  duration: `${STREAM}|stateDuration(lambda: "v" > 0).unit(1s)|alert().crit(lambda: "state_duration" >= 10)`,
  window: `${STREAM}|window().period(20s).every(2s).align()|count('v')|alert().crit(lambda: "count" > 15)`,
};

test("a host that moves to another data partition is reported as missing only when it really stops", () => {
  const plan = calmPlan(SCRIPTS, (host, second) => (host === "d" && second > 90 ? undefined : 2));
  expect(differences(plan)).toEqual([]);
});

test.each(repeats([45, 20], 0))(
  "an alert keeps firing when its host moves to another data partition, and back after %i s",
  (seconds) => {
    const plan = calmPlan(SCRIPTS, () => 2);
    const gets = (member, host, second) =>
      plan.gets(member, host, second < 45 + seconds ? second : 0);
    expect(differences({ ...plan, gets })).toEqual([]);
  },
);

test("a deadman does not fire for a data partition without hosts", () => {
  const plan = calmPlan({ deadman: SCRIPTS.deadman, high: STREAM + THRESHOLDS }, () => 2);
  expect(differences({ ...plan, seconds: 25, gets: (member) => member % 2 === 0 })).toEqual([]);
});

const statusOf = (play: Play, member: number) =>
  play.sim.call(
    ({ tasks }) => tasks.clusterTasks.ruleStatus({ tasks: ["high"], examples: 5 }),
    play.sim.members[member],
  )[0];

test.each([
  ["with", {}],
  ["without", { partitionOf: undefined, taskRedundancy: undefined }],
])(
  "a rule's status counts a host once after it moves to another member (%s declared partitions)",
  (_, keys) => {
    const valueAt = (host, second) => (host === "b" || (host === "d" && second < 48) ? 2 : 0);
    const play = new Play({ ...calmPlan({ high: STREAM + THRESHOLDS }, valueAt), ...keys });
    const { counts, examples } = statusOf(play.runUntil(55), 0);
    expect(counts).toEqual({ ok: 3, pending: 0, firing: 1, "no-data": 0, failing: 0 });
    expect(examples.map(({ id, state }) => [id, state])).toEqual([["b", "firing"]]);
  },
);

test("with data partitions, stream tasks run on every member, and sums across hosts are rejected", () => {
  const query = `batch|query('SELECT last(v) AS v FROM "db"."rp".m').period(1m).every(5s)${THRESHOLDS}`;
  const play = new Play(calmPlan({ high: STREAM + THRESHOLDS, query }, () => 0)).runUntil(5);
  const { clusterTasks } = play.server(0).tasks;
  expect(["high", "query"].map((id) => clusterTasks.members(id)?.length)).toEqual([4, 1]);
  const script = "stream|from().measurement('m')|window().period(5s).every(5s)|sum('v')";
  const task = { id: "sum", script, templateId: "", vars: {}, dbrps: [DBRP], status: "" as const };
  const advice = /window2 does not group by host.*use a query/;
  expect(() => play.sim.call(({ tasks }) => tasks.tasks.create(task))).toThrow(advice);
  expect(() =>
    play.sim.call(({ tasks }) => tasks.tasks.update("high", { ...task, id: "" })),
  ).toThrow(advice);
});

/** Returns, for each member, the tasks that lack series which another member gets. */
function splitsOf(plan: Plan): string[][] {
  const play = new Play(plan);
  let found: string[][] = [];
  for (let second = 2; second <= 14; second += 2) {
    found = play.runUntil(second).sim.members.map((member) => {
      const splits = play.sim.call(({ tasks }) => tasks.agreement.splits.check(1_500, ""), member);
      return [...new Set(splits.flatMap(({ tasks }) => tasks))];
    });
  }
  return found;
}

test("the cluster detects members that get different hosts although no data partitions are declared", () => {
  const declared = calmPlan({ high: STREAM + THRESHOLDS }, () => 0);
  const undeclared = { ...declared, partitionOf: undefined };
  expect(splitsOf(undeclared).flat()).toEqual(["high"]);
  expect(splitsOf(declared).flat()).toEqual([]);
  const losesWrite = (member, _host, second) => second !== 6 + member;
  expect(splitsOf({ ...undeclared, taskRedundancy: 2, gets: losesWrite }).flat()).toEqual([]);
});

/** Member 2 shares its partition with member 0. In this run, it reconnects to member 3 first. */
function returningPlan(): Plan {
  const plan = partitionPlan(997170199, 2);
  return { ...plan, seconds: 34, faults: plan.faults.slice(0, 1) };
}

test("a member that was offline reports no healthy host as silent if another partition responds first", () => {
  expect(differences(returningPlan())).toEqual([]);
});

test("a member that was offline reports a silent host although the rest of its partition is down", () => {
  const plan = returningPlan();
  const [{ atMs, forMs }] = plan.faults;
  const play = new Play({
    ...plan,
    faults: [...plan.faults, { kind: "power off", member: 0, atMs, forMs: 60_000 }],
    valueAt: (host, second) => (host === "a" && second > 10 ? undefined : 0),
  });
  const history = play.runUntil(40).histories().get("deadman4 a");
  expect(history.map(({ level }) => level)).toEqual([CRITICAL]);
  expect(history[0].atMs - atMs - forMs).toBeLessThan(3_000);
});
