/** More alerts at once than a handler's queue takes, and than are sent within `delay-per-member`, in virtual time. */

import { describe, expect, test } from "bun:test";
import { seeds } from "#test/support/seeds.ts";
import { Town } from "../world/alert-cluster.ts";

const SEEDS = seeds(1, 50);
const ALERTS = 600;
const DELAY_MS = 2_000;

function storm(seed: number): Town {
  // 64 requests at a time: some fifteen seconds for all.
  const town = new Town(seed, { delayMs: DELAY_MS, answerMs: 3_000, waitingMax: 100 });
  town.form();
  expect(town.define(town.handler("t", "h"))).toBeUndefined();
  town.run(1_000);
  for (let i = 0; i < ALERTS; i++) town.raise({ id: `e${i}`, level: i % 2 === 0 ? 3 : 2 });
  return town;
}

const ids = (town: Town): readonly string[] => town.arrivals().map(({ id }) => id);

describe.each(SEEDS)("seed %i", (seed) => {
  test("the first owner sends each event of a storm once, however long it takes", () => {
    const town = storm(seed);
    town.run(4 * DELAY_MS);
    expect(ids(town).length).toBeLessThan(ALERTS);
    town.until("all are told", 60_000, () => ids(town).length >= ALERTS);
    town.run(60_000);
    expect(ids(town).length).toBe(ALERTS);
    expect(new Set(ids(town)).size).toBe(ALERTS);
    expect(town.counter("secondary-handle-count")).toBe(0);
    expect(town.wrong).toEqual([]);
  });

  test("a first owner that dies in a storm and returns leaves the rest to the sender, and only requests in flight are duplicated", () => {
    const town = storm(seed);
    const [first = town.at(0)] = town.ranked();
    town.run(2 * DELAY_MS);
    // The others learn of an answer a moment after it has come.
    const known = town.clock.now - 50;
    const underWay = town.endpoints.sends.filter(({ answeredAt = known }) => answeredAt >= known);
    first.crash(false);
    town.run(3 * DELAY_MS);
    first.start();
    town.until("all are told", 120_000, () => new Set(ids(town)).size === ALERTS);
    town.run(60_000);
    const seen = new Set<string>();
    const twice = ids(town).filter((id) => seen.size === seen.add(id).size);
    expect(twice.filter((id) => !underWay.some((send) => send.id === id))).toEqual([]);
    const { sends } = town.endpoints;
    expect(sends.filter(({ boot, member }) => member === first.index && boot > 1)).toEqual([]);
    expect(town.wrong).toEqual([]);
  });
});
