/** A receiver that forgets alerts is reminded by one member, whichever of them dies, comes or goes. */

import { expect, test } from "bun:test";
import { seeds } from "#test/support/seeds.ts";
import { Town } from "./world/alert-cluster.ts";

const SEEDS = seeds(1, 20);
const EVERY_MS = 60_000;

function formed(seed: number, members = 3): Town {
  const town = new Town(seed, { members });
  town.form();
  const options = { name: "h", remind: "1m" };
  expect(town.define(town.handler("t", "h", { options }))).toBeUndefined();
  town.run(1_000);
  return town;
}

/** The number of notifications of the alert from `since` on, and the longest pause between them, ms. */
function heard(town: Town, since: number): { readonly count: number; readonly pauseMs: number } {
  const times = town
    .arrivals({ id: "a" })
    .map(({ acceptedAt = 0 }) => acceptedAt)
    .filter((at) => at >= since);
  const pauses = [...times, town.clock.now].map((at, i) => at - (times[i - 1] ?? since));
  return { count: times.length, pauseMs: Math.max(...pauses) };
}

test("members that are well remind it as often as one alone", () => {
  for (const seed of SEEDS) {
    const town = formed(seed);
    const since = town.clock.now;
    town.raise({ id: "a" });
    town.run(10.5 * EVERY_MS);
    expect([seed, heard(town, since).count]).toEqual([seed, 11]);
    town.raise({ id: "a", level: 0 });
    town.run(10 * EVERY_MS);
    expect([seed, heard(town, since).count]).toEqual([seed, 12]);
    expect(town.wrong).toEqual([]);
  }
});

test.each(["killed", "stopped", "killed and started", "removed"] as const)(
  "the one that told it is %s: others go on",
  (how) => {
    for (const seed of SEEDS) {
      const town = formed(seed);
      const since = town.clock.now;
      town.raise({ id: "a" });
      town.run(2.5 * EVERY_MS);
      const teller = town.at(town.arrivals({ id: "a" }).at(-1)?.member ?? 0);
      if (how === "stopped") town.stop(teller);
      else if (how === "removed")
        town.remove(town.members.find((m) => m !== teller) ?? teller, teller);
      else teller.crash(false);
      town.run(1_000);
      if (how === "killed and started") teller.start();
      town.run(10 * EVERY_MS);
      const { count, pauseMs } = heard(town, since);
      expect([seed, pauseMs < 2.5 * EVERY_MS]).toEqual([seed, true]);
      expect([seed, count >= 10 && count <= 14]).toEqual([seed, true]);
    }
  },
);

test("all were started anew, or are owners since the alert began", () => {
  for (const seed of SEEDS) {
    const town = formed(seed);
    town.raise({ id: "a" });
    town.run(EVERY_MS);
    for (const member of town.members) member.crash(false);
    town.run(1_000);
    for (const member of town.members) member.start();
    const since = town.clock.now;
    town.run(5 * EVERY_MS);
    expect([seed, heard(town, since).pauseMs < 2.5 * EVERY_MS]).toEqual([seed, true]);
    const owners = town.ranked("t").slice(0, 2);
    for (const owner of owners) {
      const other = town.members.find((member) => !owners.includes(member)) ?? owner;
      town.remove(other, owner);
      town.run(3 * EVERY_MS);
    }
    const later = town.clock.now;
    town.run(5 * EVERY_MS);
    expect([seed, heard(town, later).pauseMs < 2.5 * EVERY_MS]).toEqual([seed, true]);
  }
});
