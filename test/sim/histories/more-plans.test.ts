/** Plans with particular faults, and the seeds that have revealed a bug. `./scripts/sim` replays a seed. */

import { expect, test } from "bun:test";
import { seeds } from "#test/support/seeds.ts";
import { overloadedPlan, randomPlan } from "./plan.ts";
import { violationsOf } from "./promises.ts";
import { simulate } from "./simulation.ts";
import { headline } from "./story.ts";
import { STRAINED } from "./strained.ts";

function wrongHistories(seed: number, members: number): readonly string[] {
  return violationsOf(simulate(randomPlan(seed, members))).map(headline);
}

test("an alert that was inhibited when its task's snapshot was saved still resolves after a kill", () => {
  expect(wrongHistories(280, 1)).toEqual([]);
});

test("a replaced receiver gets no duplicate if the first owner learns of the change last", () => {
  expect(wrongHistories(2, 3)).toEqual([]);
});

test("a graceful restart causes no recovery for an alert that was inhibited", () => {
  expect(wrongHistories(527725092, 3)).toEqual([]);
});

test("editing a task while its receiver hangs does not repeat a recovery", () => {
  expect(wrongHistories(527725076, 3)).toEqual([]);
});

test("three members satisfy all delivery guarantees if they crash while a receiver hangs", () => {
  expect(wrongHistories(900009, 3)).toEqual([]);
});

test("a handler's new receiver gets no follow-up to a group message that went to the old one", () => {
  expect(wrongHistories(428833558, 1)).toEqual([]);
});

test("three members send each event once while a task's receiver is being changed", () => {
  expect(wrongHistories(3, 3)).toEqual([]);
});

test.each([338, 386])(
  "a receiver that was down when it was replaced gets exactly one recovery (seed %i)",
  (seed) => {
    expect(wrongHistories(seed, 3)).toEqual([]);
  },
);

test.each([
  [5001, 3],
  [110008, 2],
  [5034, 2],
  [110009, 3],
])(
  "an edit causes no more than the repeat or the needless recovery that the manual allows (seed %i)",
  (seed, members) => {
    expect(wrongHistories(seed, members)).toEqual([]);
  },
);

test.each([
  ["the periodic check does not report alerts that join their group's reminder", 5109, 2],
  ["an event that a handler has skipped is not left pending", 65, 1],
  ["the periodic check for lost notifications does not report one that is about to be sent", 29, 3],
])("%s", (_, seed, members) => {
  expect(wrongHistories(seed, members).filter((text) => text.startsWith("at rest"))).toEqual([]);
});

function strainedViolations(name: keyof typeof STRAINED, seed: number): readonly string[] {
  const { counts, planOf } = STRAINED[name];
  return violationsOf(simulate(planOf(seed)))
    .filter(counts)
    .map(headline);
}

// In seed 92, a member that had stalled took over before it read that the event was sent.
const OVERLOADED_SEEDS = [...new Set([...seeds(1, 100), 92])];

test.each(OVERLOADED_SEEDS)("overloaded members lose no notification (seed %i)", (seed) => {
  expect(strainedViolations("overloaded", seed)).toEqual([]);
});

// In both, a member with the old script notifies a receiver after another has sent it the recovery.
test.each([372, 374])(
  "a script edit that reaches the members at different times leaves no alert open (seed %i)",
  (seed) => {
    const violations = violationsOf(simulate(overloadedPlan(seed, { editsScripts: true })));
    expect(
      violations.filter(({ promise }) => !["duplicate", "order"].includes(promise)).map(headline),
    ).toEqual([]);
  },
);

const PARTITIONED_SEEDS = [
  49, // The first owner misses a recovery, and the alert returns at a lower level.
  527725066, // A stand-in sends an old recovery, and the owners do not see that.
  527725078, // A stand-in's request fails just before the owners return.
  527725105, // An old recovery arrives last, and its response is lost.
];

test.each([...new Set([...seeds(2, 60), ...PARTITIONED_SEEDS])])(
  "after network partitions heal, every receiver has each alert's current level (seed %i)",
  (seed) => {
    expect(strainedViolations("partitioned", seed)).toEqual([]);
  },
);

// In seeds 4, 16 and 78, a member sends an older level last, and only it can know that.
test.each([...new Set([...seeds(2, 200), 4, 16, 78])])(
  "if a network partition heals while notifications are queued, every receiver ends at the current level (seed %i)",
  (seed) => {
    expect(strainedViolations("healing", seed)).toEqual([]);
  },
);

// In seed 20, a member moves an alert that the other side has already sent to the new receiver.
// In seed 91, a member learns of the edit while it repeats a level at the old receiver.
test.each([...new Set([...seeds(4, 200), 8, 20, 40, 91])])(
  "changing a receiver during a network partition moves the open alerts to the new receiver (seed %i)",
  (seed) => {
    expect(strainedViolations("split-edit", seed)).toEqual([]);
  },
);
