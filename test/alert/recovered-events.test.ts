/** Events that have recovered are forgotten a day after every member knows it, and not before. */

import { expect, test } from "bun:test";
import { CRITICAL, OK } from "#alert/level.ts";
import { RECOVERED_AT_ONCE, RECOVERED_KEPT_MS, RECOVERED_SWEEP_MS } from "#alert/limits.ts";
import { bench, event, MemoryTopicStore } from "./support.ts";

const HOUR_MS = 60 * 60 * 1000;

/** `knownUntil`: what others know, if there are any. */
function begin(store = new MemoryTopicStore(), knownUntil?: () => number) {
  const made = bench([], { store });
  const { service, clock } = made;
  if (knownUntil !== undefined)
    service.setOthers({ isShared: (topic) => topic === "t", knownUntil });
  service.recovered();
  const known = (): readonly string[] => (service.events("t", OK) ?? []).map(({ id }) => id);
  return {
    service,
    clock,
    known,
    stored: () => [...(store.states.get("t")?.keys() ?? [])],
    raise(id: string, level = CRITICAL): void {
      service.publish(event({ id, level, time: clock.now() }), "cluster");
    },
    pass(ms: number): void {
      for (let left = ms; left > 0; left -= RECOVERED_SWEEP_MS) {
        clock.advance(Math.min(left, RECOVERED_SWEEP_MS));
      }
    },
  };
}

test("a recovered event is there for a day, in memory and on disk, and others stay", () => {
  const { raise, pass, known, stored } = begin();
  for (const id of ["over", "again", "on"]) raise(id);
  for (const id of ["over", "again"]) raise(id, OK);
  pass(HOUR_MS);
  raise("again");
  raise("late");
  raise("late", OK);
  pass(RECOVERED_KEPT_MS - HOUR_MS - RECOVERED_SWEEP_MS);
  expect(known()).toEqual(["over", "again", "on", "late"]);
  pass(2 * RECOVERED_SWEEP_MS);
  expect([known(), stored()]).toEqual([
    ["again", "on", "late"],
    ["again", "on", "late"],
  ]);
  pass(HOUR_MS);
  expect(known()).toEqual(["again", "on"]);
});

test("after a start the day begins anew", () => {
  const store = new MemoryTopicStore();
  const before = begin(store);
  before.raise("over", OK);
  before.pass(RECOVERED_KEPT_MS - HOUR_MS);
  const { known, pass } = begin(store);
  pass(RECOVERED_KEPT_MS - HOUR_MS);
  expect(known()).toEqual(["over"]);
  pass(HOUR_MS + 2 * RECOVERED_SWEEP_MS);
  expect([known(), [...(store.states.get("t")?.keys() ?? [])]]).toEqual([[], []]);
});

test("in a cluster the day begins when every member knows of the recovery", () => {
  let until = Number.NEGATIVE_INFINITY;
  const { clock, known, pass, raise } = begin(undefined, () => until);
  raise("over", OK);
  pass(3 * RECOVERED_KEPT_MS);
  until = clock.monoMs();
  raise("later", OK);
  pass(RECOVERED_KEPT_MS - RECOVERED_SWEEP_MS);
  expect(known()).toEqual(["over", "later"]);
  pass(3 * RECOVERED_SWEEP_MS);
  expect(known()).toEqual(["later"]);
  pass(3 * RECOVERED_KEPT_MS);
  expect(known()).toEqual(["later"]);
});

test("more than can be forgotten in one go are forgotten one after the other", () => {
  const { known, pass, raise } = begin();
  for (let i = 0; i < RECOVERED_AT_ONCE + 5; i++) raise(`e${i}`, OK);
  pass(RECOVERED_KEPT_MS + RECOVERED_SWEEP_MS);
  expect(known().length).toBe(5);
  pass(RECOVERED_SWEEP_MS);
  expect(known()).toEqual([]);
});
