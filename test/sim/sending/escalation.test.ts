/**
 * Handlers with `after` and `repeat` send each alert in time and once, whichever member dies, stops, hangs, is cut off, comes
 * or goes; and they send no alert that somebody has acknowledged.
 */

import { expect, test } from "bun:test";
import { seeds } from "#test/support/seeds.ts";
import { sized } from "../../support/full.ts";
import { Town } from "../world/alert-cluster.ts";
import type { SimMember } from "../world/sim-member.ts";

const SEEDS = seeds(1, 40);
const ALERTS = sized(8, 60);
const MINUTE = 60_000;
const [AFTER, REPEAT] = [3 * MINUTE, 10 * MINUTE];
const IDS = Array.from({ length: ALERTS }, (_, i) => `a${i}`);

function formed(seed: number): Town {
  const town = new Town(seed);
  town.form();
  const second = town.handler("t", "second", { after: "3m", repeat: "10m" });
  expect(town.define(second)).toBeUndefined();
  expect(town.define(town.handler("t", "first", { repeat: "10m" }))).toBeUndefined();
  town.run(1_000);
  return town;
}

/** Times at which the receiver got each alert, ms after it began. */
function heard(town: Town, began: number, handler = "second"): readonly (readonly number[])[] {
  return IDS.map((id) =>
    town.arrivals({ id, handler }).map(({ acceptedAt = Number.NaN }) => acceptedAt - began),
  );
}

const heardInMinute = (...args) =>
  heard(...args).map((times) => times.map((ms) => Math.round(ms / MINUTE)));

/** Steps that are not where they belong: clocks drift, and a death may cost the wait after which the next owner acts. */
function misplaced(town: Town, times: readonly number[], first: number): readonly number[] {
  const due = Array.from({ length: 3 }, (_, i) => first + i * REPEAT);
  const isInTime = (at: number, i: number): boolean =>
    at >= (due[i] ?? Number.POSITIVE_INFINITY) * 0.999 - 1_000 &&
    at <= (due[i] ?? 0) + (i + 1) * (2 * town.delayMs + 5_000);
  return times.length === due.length && times.every(isInTime) ? [] : [first, ...times];
}

function raise(town: Town, level: 0 | 3): number {
  const began = town.clock.now;
  for (const id of IDS) town.raise({ id, level });
  return began;
}

const TROUBLES: Readonly<Record<string, (town: Town, owner: SimMember) => void>> = {
  nothing() {},
  "the first owner dies": (_, owner) => void owner.crash(false),
  "the first owner dies and comes back": (town, owner) => {
    owner.crash(false);
    town.clock.after(2 * MINUTE, () => owner.start());
  },
  "the first owner leaves": (town, owner) => town.stop(owner),
  "the first owner hangs for a while": (town, owner) => {
    owner.pause();
    town.clock.after(MINUTE, () => owner.resume());
  },
  "the first owner is cut off for a while": (town, owner) => {
    town.cut([owner]);
    town.clock.after(MINUTE, () => town.heal());
  },
  "both owners die": (town) => {
    for (const owner of town.ranked("t").slice(0, 2)) owner.crash(false);
  },
  "a member comes": (town) => {
    const added = town.newMember();
    added.start();
    town.add(town.at(0), added);
  },
};

test.each(Object.keys(TROUBLES))("each step is sent once and in time: %s", (name) => {
  for (const seed of SEEDS) {
    const town = formed(seed);
    const began = raise(town, 3);
    town.run(town.random.float() * (AFTER - MINUTE));
    const [owner = town.at(0)] = town.ranked("t");
    TROUBLES[name]?.(town, owner);
    town.run(began + AFTER + 2.5 * REPEAT - town.clock.now);
    const wrong = [
      ...heard(town, began).flatMap((times) => misplaced(town, times, AFTER)),
      ...heard(town, began, "first").flatMap((times) => misplaced(town, times, 0)),
    ];
    expect([seed, wrong]).toEqual([seed, []]);
    expect(town.wrong).toEqual([]);
  }
});

test("a member that takes over from both owners continues their delay", () => {
  const town = formed(1);
  const began = raise(town, 3);
  town.run(2 * MINUTE);
  for (const owner of town.ranked("t").slice(0, 2)) owner.crash(false);
  town.run(4 * MINUTE);
  expect(heardInMinute(town, began)).toEqual(IDS.map(() => [3]));
});

test("a handler that is defined during an incident waits for its whole delay", () => {
  const town = formed(1);
  const began = raise(town, 3);
  town.run(2 * MINUTE);
  expect(town.define(town.handler("t", "third", { after: "3m" }))).toBeUndefined();
  town.run(4 * MINUTE);
  expect(heardInMinute(town, began, "third")).toEqual(IDS.map(() => [5]));
});

test("members that see an alert begin at different times send each step once", () => {
  for (const seed of seeds(3, 40)) {
    const town = formed(seed);
    const began = town.clock.now;
    // Points without a time get that of each member.
    for (const id of IDS) for (const member of town.members) town.raise({ id }, [member], () => 0);
    town.run(AFTER + REPEAT + MINUTE);
    const counts = heard(town, began).map(({ length }) => length);
    expect([seed, counts]).toEqual([seed, IDS.map(() => 2)]);
  }
});

test("nobody is notified of an acknowledged alert, nor of its recovery", () => {
  for (const seed of SEEDS) {
    const town = formed(seed);
    const began = raise(town, 3);
    town.run(town.random.float() * (AFTER - MINUTE));
    const [taken = "a0"] = IDS;
    for (const member of town.members) {
      const { acks } = town.program(member).alerts;
      const now = { ms: Math.round(member.wallOffsetMs + town.clock.now), ns: 0 };
      acks.put({
        topic: "t",
        id: taken,
        seen: now,
        level: 3,
        who: "anna",
        isVerified: true,
        at: now,
        comment: "",
      });
    }
    town.run(3 * REPEAT);
    raise(town, 0);
    town.run(MINUTE);
    const counts = heard(town, began).map(({ length }) => length);
    expect([seed, counts]).toEqual([seed, IDS.map((id) => (id === taken ? 0 : 4))]);
  }
});
