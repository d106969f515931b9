/** Random months of a team. `./scripts/sim` replays a seed, and prints what happened. */

import { expect, test } from "bun:test";
import { seeds } from "#test/support/seeds.ts";
import { repeats } from "#test/support/tier.ts";
import { playMonth } from "./month.ts";
import { randomPlan } from "./plan.ts";

test.each(repeats(seeds(8, 1_000)))(
  "in a simulated month on one member, each alert pages whoever is on call (seed %i)",
  (seed) => {
    expect(playMonth(randomPlan(seed, 1)).violations).toEqual([]);
  },
);

test.each(seeds(1, 1_000))(
  "in a simulated month on three members, each alert pages whoever is on call (seed %i)",
  (seed) => {
    expect(playMonth(randomPlan(seed, 3)).violations).toEqual([]);
  },
);

test.each([
  ["an unreachable person is skipped even if the rota has no `next` delay", 870, 1],
  ["a rising level pages once, although the owners' clocks differ", 63, 3],
  ["an unacknowledged alert pages once, although the owners' clocks differ", 159, 3],
  [
    "a rising level of a reassigned alert pages once, although the owners' clocks differ",
    110025,
    3,
  ],
  ["unacknowledging a reassigned alert pages once, although the owners' clocks differ", 110027, 3],
  [
    "a `match` on fields keeps paging after the only person who had the event is deleted",
    140069,
    1,
  ],
  ["a reassignment's page just before an unacknowledgement is not the person's turn", 300076, 1],
  ["a rejected page in an earlier round does not escalate to the next person", 989, 3],
])("%s", (_, seed, members) => {
  expect(playMonth(randomPlan(seed, members)).violations).toEqual([]);
});

test("the month simulation detects a handler that pages nobody", () => {
  const plan = randomPlan(1, 1);
  const { violations } = playMonth({ ...plan, handler: { ...plan.handler, match: "FALSE" } });
  expect(violations.join("\n")).toContain("who is not paged");
});
