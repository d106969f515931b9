/** The acceptance scenarios. `./scripts/sim cluster/scenarios 1-200` runs them with many seeds. */

import { expect, test } from "bun:test";
import { seeds } from "#test/support/seeds.ts";
import { playScenario, SCENARIOS } from "./scenarios.ts";

/** Scenarios of a thousand changes take seconds each. */
const LONG = new Set([1, 16, 19]);

test.each(SCENARIOS)("scenario $number: $name; expected: $expected", (scenario) => {
  for (const seed of seeds(1, LONG.has(scenario.number) ? 2 : 20)) {
    expect([seed, playScenario(scenario, seed)]).toEqual([seed, []]);
  }
});
