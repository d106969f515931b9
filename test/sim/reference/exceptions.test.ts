/** The exceptions to the comparison with a reference server, and the check of that server itself. */

import { expect, spyOn, test } from "bun:test";
import { CRITICAL, OK, WARNING } from "#alert/level.ts";
import { Regrouping } from "#engine/groups/regrouping.ts";
import { repeats } from "#test/support/tier.ts";
import { compare, missesIncident, referenceOf, violations } from "./compare.ts";
import { excusedPeriods } from "./exceptions.ts";
import { movesPlan } from "./moves-plan.ts";
import { ORDER_PLANS } from "./order-plans.ts";
import { partitionPlan } from "./partition-plan.ts";
import { backlogPlan, fleetPlan, laggingPlan, type Plan, randomPlan } from "./plan.ts";
import { Play } from "./play.ts";
import { unpunctualHistories } from "./punctuality.ts";

const SEEDS = Array.from({ length: 100 }, (_, i) => i + 1);

const MOVE_BESIDE_SILENT_MEMBER =
  "a host moves just after a member of its old partition has stopped responding";

const exceptionsOf = (plan: Plan): string[] =>
  plan.tasks.flatMap((task) => excusedPeriods(plan, task, "a").map(({ name }) => name));
const hasException = (plan: Plan): boolean => exceptionsOf(plan).length > 0;

test.each(
  repeats([
    ["no member gets every point on time", laggingPlan(7002, 3)],
    ["every member has lost points, and one loses more", ORDER_PLANS.outage(7011, 2)],
    ["every member has lost points, and one loses more", ORDER_PLANS.outage(300033, 3)],
    ["a member loses points while it is cut off from the others", ORDER_PLANS.clocks(110013, 2)],
    ["a sender's timestamps go back while a member lacks points", ORDER_PLANS.overwrites(7021, 2)],
    ["a removed partition takes the phase of a window or a sample with it", movesPlan(220017, 2)],
    ["a host pauses while its members cannot reach another partition", partitionPlan(7003, 2)],
  ] as const),
)("some levels can differ from a single server's if %s", (name, plan) => {
  const found = compare(plan);
  expect(found.flatMap(({ excuses }) => excuses)).toContain(name);
  expect(violations(plan, found)).toEqual([]);
});

test("no exception applies while members fail one at a time", () => {
  const plans = SEEDS.flatMap((seed) => [randomPlan(seed, 2), fleetPlan(seed, 2)]);
  expect(plans.filter(hasException).map(({ seed }) => seed)).toEqual([]);
});

test("hosts that move while members fail one at a time have one exception, which is rare", () => {
  const plans = SEEDS.map((seed) => movesPlan(3 * seed + 2, 2)).filter(hasException);
  expect([...new Set(plans.flatMap(exceptionsOf))]).toEqual([MOVE_BESIDE_SILENT_MEMBER]);
  expect(plans.length).toBeLessThan(10);
});

test("most backlog plans keep a member that gets every point on time, and some do not", () => {
  const { length } = SEEDS.filter((seed) => hasException(backlogPlan(seed, 3)));
  expect(length).toBeWithin(10, 26);
});

test("no exception excuses a wrong final level", () => {
  const plan = laggingPlan(7011, 3);
  const valueAt = (host, second) => (second < 110 ? plan.valueAt(host, second) : undefined);
  const stuck = compare(plan, new Play({ ...plan, valueAt })).filter(({ isStuck }) => isStuck);
  expect(stuck).not.toBeEmpty();
  expect(stuck.flatMap(({ excuses }) => excuses)).toEqual([]);
});

test("a lasting incident counts as heard only if it is sent meanwhile, or later with its own time", () => {
  const at = (level, tick, second = tick) => ({ level, tick, atMs: 1_000 * second });
  const wanted = [at(CRITICAL, 10), at(OK, 40)];
  expect(missesIncident(wanted, [])).toBe(true);
  expect(missesIncident(wanted, [at(CRITICAL, 50), at(OK, 60)])).toBe(true);
  expect(missesIncident(wanted, [at(WARNING, 30), at(OK, 40)])).toBe(false);
  expect(missesIncident(wanted, [at(CRITICAL, 10, 70), at(OK, 40, 70)])).toBe(false);
});

test("a reference server that holds alerts back behind a filter is noticed", () => {
  const plan = referenceOf(randomPlan(1, 3));
  expect(unpunctualHistories(plan)).toEqual([]);
  using _blocked = spyOn(Regrouping.prototype, "progress").mockImplementation(() => {});
  expect(unpunctualHistories(plan)[0]).toStartWith("one server, filters");
});
