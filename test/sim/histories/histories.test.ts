/** Random plans. `./scripts/sim` replays a seed, and prints the story of each wrong history. */

import { expect, test } from "bun:test";
import { seeds } from "#test/support/seeds.ts";
import { repeats } from "#test/support/tier.ts";
import { randomPlan } from "./plan.ts";
import { violationsOf } from "./promises.ts";
import { simulate } from "./simulation.ts";
import { headline } from "./story.ts";

function wrongHistories(seed: number, members: number): readonly string[] {
  return violationsOf(simulate(randomPlan(seed, members))).map(headline);
}

test.each(repeats(seeds(6, 300), 2))(
  "one member satisfies all delivery guarantees with seed %i",
  (seed) => {
    expect(wrongHistories(seed, 1)).toEqual([]);
  },
);

test.each(seeds(1, 60))("three members satisfy all delivery guarantees with seed %i", (seed) => {
  expect(wrongHistories(seed, 3)).toEqual([]);
});
