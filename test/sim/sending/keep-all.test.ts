/** `keep: all` in a cluster: a receiver is off for long while members die, and then gets all events in order, in virtual time. */

import { describe, expect, test } from "bun:test";
import { seeds } from "#test/support/seeds.ts";
import { Town } from "../world/alert-cluster.ts";

const SEEDS = seeds(1, 100);
const IDS = ["a", "b", "c"];
const EVENTS = 12;
/** Of the simulation's data times. */
const EPOCH_MS = 1_700_000_000_000;

function formed(seed: number): Town {
  const town = new Town(seed);
  town.form();
  expect(town.define(town.handler("t", "h", { keep: "all" }))).toBeUndefined();
  town.run(1_000);
  return town;
}

/** Data times that the endpoint took of an ID, without repetitions. */
const told = (town: Town, id: string): readonly number[] => [
  ...new Set(town.arrivals({ id }).map(({ time }) => time - EPOCH_MS)),
];

describe.each(SEEDS)("seed %i", (seed) => {
  test.each([
    ["was off, and none dies", "refuses", 0],
    ["was off, and an owner is killed and comes back", "refuses", 1],
    ["refused the credentials, and all are killed and come back", "rejects", 3],
  ] as const)("every event is told in order after a receiver %s", (_, kind, deaths) => {
    const town = formed(seed);
    town.endpoints.setMood("h", undefined, { kind });
    const raised = new Map<string, number[]>(IDS.map((id) => [id, []]));
    for (let i = 0; i < EVENTS; i++) {
      for (const id of IDS) {
        raised.get(id)?.push(town.raise({ id, level: i % 2 === 0 ? 3 : 0 }));
        town.run(town.random.float() * 5_000);
      }
      if (i !== EVENTS / 2) continue;
      const dying = town.ranked().slice(0, deaths);
      town.run(2_000);
      for (const member of dying) member.crash(false);
      town.run(500);
      for (const member of dying) member.start();
      town.until("they agree", 60_000, () => town.agree());
      town.run(10_000);
    }
    town.run(town.random.float() * 600_000);
    expect(IDS.flatMap((id) => told(town, id))).toEqual([]);
    town.endpoints.heal();
    town.until("all are told", 600_000, () => IDS.every((id) => told(town, id).length === EVENTS));
    town.run(60_000);
    for (const id of IDS) expect([id, told(town, id)]).toEqual([id, raised.get(id) ?? []]);
    if (deaths === 0) expect(town.arrivals().length).toBe(IDS.length * EVENTS);
    expect(town.wrong).toEqual([]);
  });
});
