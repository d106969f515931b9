/** Random plans. `run.ts` replays a seed, and prints the story of each wrong history. */

import { expect, test } from "bun:test";
import { sized } from "#test/support/full.ts";
import { randomPlan } from "./plan.ts";
import { violationsOf } from "./promises.ts";
import { simulate } from "./simulation.ts";
import { headline } from "./story.ts";

function seeds(count: number): number[] {
  return Array.from({ length: count }, (_, i) => i + 1);
}

function wrongHistories(seed: number, members: number): readonly string[] {
  return violationsOf(simulate(randomPlan(seed, members))).map(headline);
}

test.each(seeds(sized(8, 300)))("one member keeps every promise with seed %i", (seed) => {
  expect(wrongHistories(seed, 1)).toEqual([]);
});

test.each(seeds(sized(2, 60)))("three members keep every promise with seed %i", (seed) => {
  expect(wrongHistories(seed, 3)).toEqual([]);
});
