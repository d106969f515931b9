/** All members end at once, as in a power cut, while alerts wait: after the start each is sent once, in virtual time. */

import { describe, expect, test } from "bun:test";
import { seeds } from "#test/support/seeds.ts";
import { Town } from "../world/alert-cluster.ts";

const SEEDS = seeds(1, 100);
const IDS = 30;

function formed(seed: number, more: Parameters<Town["handler"]>[2]): Town {
  const town = new Town(seed);
  town.form();
  expect(town.define(town.handler("t", "h", more))).toBeUndefined();
  town.run(1_000);
  return town;
}

function storm(town: Town, level: 0 | 3 = 3): void {
  for (let i = 0; i < IDS; i++) {
    town.raise({ id: `e${i}`, level });
    town.run(town.random.float() * 100);
  }
}

/** The time after which every acknowledged event has reached an owner. */
const ACKNOWLEDGED_MS = 30;

/** Returns the alerts whose request had begun. */
function powerCut(town: Town): ReadonlySet<string> {
  town.run(ACKNOWLEDGED_MS);
  const begun = new Set(town.endpoints.sends.map(({ id }) => id));
  for (const member of town.members) member.crash(true);
  town.run(town.random.float() * 20_000);
  for (const member of town.members) {
    member.start();
    town.run(town.random.float() * 500);
  }
  return begun;
}

const ids = Array.from({ length: IDS }, (_, i) => `e${i}`).sort();

describe.each(SEEDS)("seed %i", (seed) => {
  test.each([
    ["alerts", 3],
    ["recoveries", 0],
  ] as const)("%s that waited for their digest come in one", (_, level) => {
    const town = formed(seed, { group: { wait: "10s", interval: "10s", max: 50 } });
    if (level === 0) {
      storm(town, 3);
      town.run(30_000);
    }
    const before = town.arrivals().length;
    storm(town, level);
    expect(town.arrivals().length).toBe(before);
    powerCut(town);
    town.run(90_000);
    const digests = town.arrivals().slice(before);
    const named = digests.flatMap((send) =>
      send.named.map((event) => `${event.id} ${event.level}`),
    );
    expect([...named].sort()).toEqual(ids.map((id) => `${id} ${level}`));
    expect(digests.length).toBe(1);
    expect(town.wrong).toEqual([]);
  });

  test("alerts that waited for a slow receiver are sent once, those in flight perhaps twice", () => {
    const town = formed(seed, { match: "changed() == TRUE" });
    town.endpoints.setMood("h", undefined, { kind: "slow", ms: 4_000 });
    storm(town);
    const begun = powerCut(town);
    town.endpoints.heal();
    town.run(120_000);
    const told = town.arrivals().map(({ id }) => id);
    expect([...new Set(told)].sort()).toEqual(ids);
    const twice = told.filter((id, i) => told.indexOf(id) !== i);
    expect(twice.filter((id) => !begun.has(id))).toEqual([]);
    expect(town.wrong).toEqual([]);
  });
});
