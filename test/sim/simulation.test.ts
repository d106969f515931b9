/** Random runs of the cluster simulator. `./scripts/sim PLAN SEED --shrink` minimizes a failure. */

import { expect, test } from "bun:test";
import { FIRST_SEED, seeds } from "#test/support/seeds.ts";
import { repeats } from "#test/support/tier.ts";
import { run } from "./simulation.ts";

test.each([
  ...repeats(seeds(10), 3).map((seed) => ["membership", seed] as const),
  ...repeats(seeds(3)).map((seed) => ["alerts", seed] as const),
  ...seeds(1).map((seed) => ["zones", seed] as const),
])("the %s simulation keeps all invariants (seed %i)", (theme, seed) => {
  expect(run(seed, { theme }).failures).toEqual([]);
});

test.each(["membership", "alerts"] as const)(
  "the %s simulation is deterministic for a given seed",
  (theme) => {
    const seed = FIRST_SEED + 2;
    const [once, again] = [run(seed, { theme }), run(seed, { theme })];
    expect([again.traceHash, again.steps]).toEqual([once.traceHash, once.steps]);
    expect(run(seed + 1, { theme }).traceHash).not.toBe(once.traceHash);
  },
);
