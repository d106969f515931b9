/** Owners that send events together: the one that collects them may die, leave or be cut off, in virtual time. */

import { describe, expect, test } from "bun:test";
import { seeds } from "#test/support/seeds.ts";
import { Town } from "../world/alert-cluster.ts";
import type { SimMember } from "../world/sim-member.ts";

const SEEDS = seeds(1, 100);
const IDS = 60;
const WAIT_MS = 10_000;
const group = { wait: "10s", interval: "2m", max: 20 };

function formed(seed: number): Town {
  const town = new Town(seed);
  town.form();
  expect(town.define(town.handler("t", "h", { group }))).toBeUndefined();
  town.run(1_000);
  return town;
}

function storm(town: Town, level: 0 | 3 = 3, count = IDS): void {
  for (let i = 0; i < count; i++) {
    town.raise({ id: `e${i}`, level });
    town.run(town.random.float() * 50);
  }
}

/** The events in the requests that the endpoint accepted, in order, as `id level`. */
const named = (town: Town, sends = town.arrivals()): readonly string[] =>
  sends.flatMap((send) => send.named.map(({ id, level }) => `${id} ${level}`));

const all = (level: number, count = IDS): readonly string[] =>
  Array.from({ length: count }, (_, i) => `e${i} ${level}`).sort();

const first = (town: Town): SimMember => town.ranked()[0] ?? town.at(0);

describe.each(SEEDS)("seed %i", (seed) => {
  test("nobody takes over while a group is open, however long, and each event is sent once", () => {
    const town = formed(seed);
    storm(town);
    town.run(WAIT_MS);
    expect([...named(town)].sort()).toEqual([...all(3)]);
    expect(town.arrivals().length).toBe(IDS / 20);
    // These wait for the interval, for longer than a silent owner would be waited for.
    storm(town, 0, 30);
    town.run(100_000);
    expect(named(town).length).toBe(IDS);
    town.run(30_000);
    expect([...named(town).slice(IDS)].sort()).toEqual([...all(0, 30)]);
    expect(town.wrong).toEqual([]);
  });

  test("an alert that is silenced while its group is open is sent once when the silence ends", () => {
    const town = formed(seed);
    storm(town);
    for (const member of town.members) {
      const { alerts, clock } = town.program(member);
      const starts = clock.now();
      const ends = { ms: starts.ms + 60_000, ns: 0 };
      const matchers = [{ name: "topic", value: "t", isRegex: false, isEqual: true }];
      alerts.silences.put({
        silence: { id: "s", matchers, starts, ends, plannedEnds: ends, author: "", comment: "" },
        version: { counter: 1, member: "m" },
      });
    }
    town.run(59_000);
    expect(named(town)).toEqual([]);
    town.until("all are told", 600_000, () => new Set(named(town)).size === IDS);
    town.run(300_000);
    expect([...named(town)].sort()).toEqual([...all(3)]);
    expect(town.wrong).toEqual([]);
  });

  test.each([
    ["killed", (_: Town, member: SimMember) => member.crash(false)],
    ["stopped", (town: Town, member: SimMember) => town.stop(member)],
    ["cut off", (town: Town, member: SimMember) => town.cut([member])],
  ])("the member that collects them is %s: the next owner sends all, soon and once", (_, away) => {
    const town = formed(seed);
    storm(town);
    const collecting = first(town);
    town.run(town.random.float() * 0.6 * WAIT_MS);
    expect(named(town)).toEqual([]);
    away(town, collecting);
    const others = () => town.arrivals().filter(({ member }) => member !== collecting.index);
    town.until("all are told", 60_000, () => new Set(named(town, others())).size === IDS);
    town.run(60_000);
    expect([...named(town, others())].sort()).toEqual([...all(3)]);
    expect(others().length).toBeLessThanOrEqual(IDS / 20 + 2);
    expect(town.wrong).toEqual([]);
  });
});
