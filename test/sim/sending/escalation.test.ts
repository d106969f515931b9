/**
 * Handlers with `after` and `repeat` send each alert in time and once, whichever member dies, stops, hangs, is cut off, comes
 * or goes; and they send no alert that somebody has acknowledged.
 */

import { expect, test } from "bun:test";
import { seeds } from "#test/support/seeds.ts";
import { sized } from "../../support/full.ts";
import { AlertCluster } from "../world/alert-cluster.ts";
import type { SimMember } from "../world/sim-member.ts";

const SEEDS = seeds(1, 40);
const ALERTS = sized(8, 60);
const MINUTE = 60_000;
const [AFTER, REPEAT] = [3 * MINUTE, 10 * MINUTE];
const IDS = Array.from({ length: ALERTS }, (_, i) => `a${i}`);

function formed(seed: number): AlertCluster {
  const cluster = new AlertCluster(seed);
  cluster.form();
  const second = cluster.handler("t", "second", { after: "3m", repeat: "10m" });
  expect(cluster.define(second)).toBeUndefined();
  expect(cluster.define(cluster.handler("t", "first", { repeat: "10m" }))).toBeUndefined();
  cluster.run(1_000);
  return cluster;
}

/** Times at which the receiver got each alert, ms after it began. */
function heard(
  cluster: AlertCluster,
  began: number,
  handler = "second",
): readonly (readonly number[])[] {
  return IDS.map((id) =>
    cluster.arrivals({ id, handler }).map(({ acceptedAt = Number.NaN }) => acceptedAt - began),
  );
}

const heardInMinute = (...args) =>
  heard(...args).map((times) => times.map((ms) => Math.round(ms / MINUTE)));

/** Steps that are not where they belong: clocks drift, and a death may cost the wait after which the next owner acts. */
function misplaced(
  cluster: AlertCluster,
  times: readonly number[],
  first: number,
): readonly number[] {
  const due = Array.from({ length: 3 }, (_, i) => first + i * REPEAT);
  const isInTime = (at: number, i: number): boolean =>
    at >= (due[i] ?? Number.POSITIVE_INFINITY) * 0.999 - 1_000 &&
    at <= (due[i] ?? 0) + (i + 1) * (2 * cluster.delayMs + 5_000);
  return times.length === due.length && times.every(isInTime) ? [] : [first, ...times];
}

function raise(cluster: AlertCluster, level: 0 | 3): number {
  const began = cluster.clock.now;
  for (const id of IDS) cluster.raise({ id, level });
  return began;
}

const TROUBLES: Readonly<Record<string, (cluster: AlertCluster, owner: SimMember) => void>> = {
  nothing() {},
  "the first owner dies": (_, owner) => void owner.crash(false),
  "the first owner dies and comes back": (cluster, owner) => {
    owner.crash(false);
    cluster.clock.after(2 * MINUTE, () => owner.start());
  },
  "the first owner leaves": (cluster, owner) => cluster.stop(owner),
  "the first owner hangs for a while": (cluster, owner) => {
    owner.pause();
    cluster.clock.after(MINUTE, () => owner.resume());
  },
  "the first owner is cut off for a while": (cluster, owner) => {
    cluster.cut([owner]);
    cluster.clock.after(MINUTE, () => cluster.heal());
  },
  "both owners die": (cluster) => {
    for (const owner of cluster.ranked("t").slice(0, 2)) owner.crash(false);
  },
  "a member comes": (cluster) => {
    const added = cluster.newMember();
    added.start();
    cluster.add(cluster.at(0), added);
  },
};

test.each(Object.keys(TROUBLES))(
  "each escalation step is sent once and on schedule (fault: %s)",
  (name) => {
    for (const seed of SEEDS) {
      const cluster = formed(seed);
      const began = raise(cluster, 3);
      cluster.run(cluster.random.float() * (AFTER - MINUTE));
      const [owner = cluster.at(0)] = cluster.ranked("t");
      TROUBLES[name]?.(cluster, owner);
      cluster.run(began + AFTER + 2.5 * REPEAT - cluster.clock.now);
      const wrong = [
        ...heard(cluster, began).flatMap((times) => misplaced(cluster, times, AFTER)),
        ...heard(cluster, began, "first").flatMap((times) => misplaced(cluster, times, 0)),
      ];
      expect([seed, wrong]).toEqual([seed, []]);
      expect(cluster.wrong).toEqual([]);
    }
  },
);

test("an escalation stays on schedule when a third member takes over from both owners", () => {
  const cluster = formed(1);
  const began = raise(cluster, 3);
  cluster.run(2 * MINUTE);
  for (const owner of cluster.ranked("t").slice(0, 2)) owner.crash(false);
  cluster.run(4 * MINUTE);
  expect(heardInMinute(cluster, began)).toEqual(IDS.map(() => [3]));
});

test("a handler that is defined during an incident waits for its whole delay", () => {
  const cluster = formed(1);
  const began = raise(cluster, 3);
  cluster.run(2 * MINUTE);
  expect(cluster.define(cluster.handler("t", "third", { after: "3m" }))).toBeUndefined();
  cluster.run(4 * MINUTE);
  expect(heardInMinute(cluster, began, "third")).toEqual(IDS.map(() => [5]));
});

test("members that see an alert begin at different times send each escalation step once", () => {
  for (const seed of seeds(3, 40)) {
    const cluster = formed(seed);
    const began = cluster.clock.now;
    // Points without a time get that of each member.
    for (const id of IDS)
      for (const member of cluster.members) cluster.raise({ id }, [member], () => 0);
    cluster.run(AFTER + REPEAT + MINUTE);
    const counts = heard(cluster, began).map(({ length }) => length);
    expect([seed, counts]).toEqual([seed, IDS.map(() => 2)]);
  }
});

test("a delayed handler gets neither a page nor a recovery for an alert that is acknowledged in time", () => {
  for (const seed of SEEDS) {
    const cluster = formed(seed);
    const began = raise(cluster, 3);
    cluster.run(cluster.random.float() * (AFTER - MINUTE));
    const [taken = "a0"] = IDS;
    for (const member of cluster.members) {
      const { alerts } = cluster.program(member);
      const now = { ms: Math.round(member.wallOffsetMs + cluster.clock.now), ns: 0 };
      alerts.acks.put({
        topic: "t",
        id: taken,
        seen: now,
        level: 3,
        who: "anna",
        isVerified: true,
        at: now,
        comment: "",
      });
      alerts.deliverAck({ topic: "t", id: taken });
    }
    cluster.run(3 * REPEAT);
    raise(cluster, 0);
    cluster.run(MINUTE);
    const counts = heard(cluster, began).map(({ length }) => length);
    expect([seed, counts]).toEqual([seed, IDS.map((id) => (id === taken ? 0 : 4))]);
  }
});
