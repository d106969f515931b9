/** Random plans with routes. `./scripts/sim histories/routes SEED` prints the timeline of one. */

import { expect, test } from "bun:test";
import { seeds } from "#test/support/seeds.ts";
import { repeats } from "#test/support/tier.ts";
import { playRouted, routedPlan } from "./routed.ts";

for (const members of [1, 3]) {
  test.each(repeats(seeds(3, 200)))(
    `route groups on ${members} members satisfy all delivery guarantees with seed %i`,
    (seed) => {
      expect(playRouted(routedPlan(seed, members)).violations).toEqual([]);
    },
  );
}

test("an alert is sent again if its group's last message may have left it out", () => {
  expect(playRouted(routedPlan(41, 1)).violations).toEqual([]);
});
