/** Messages from one member do not reach another one, while a third member reaches both. */

import { describe, expect, test } from "bun:test";
import { FULL } from "#test/support/full.ts";
import { Crew, told, twice } from "./crew.ts";

const ALERTS = 100;
const CUTS_MS = FULL ? [2_000, 10_000, 20_000] : [20_000];
/** Places in the order of sending; nothing of the first one reaches the second. */
const WAYS = [
  [0, 1],
  [1, 0],
  [0, 2],
  [2, 0],
  [1, 2],
  [2, 1],
] as const;

describe.each(CUTS_MS)("a one-way network cut of %i ms", (cutMs) => {
  test.each(WAYS)(
    "each alert is sent once despite a one-way network cut (from owner %i to owner %i)",
    (from, to) => {
      expectEachOnce(cutMs, from, to, 3);
    },
  );

  test("each alert is sent once despite a one-way network cut between the only two owners", () => {
    expectEachOnce(cutMs, 0, 1, 2);
  });
});

function expectEachOnce(cutMs: number, from: number, to: number, redundancy: number): void {
  const crew = new Crew({ seed: 1, members: 3, redundancy });
  const ranking = crew.ranking();
  for (let i = 0; i < ALERTS; i++) crew.raise({ id: `id${i}` }, 1_000 + i * 250);
  crew.at(3_000, () => crew.cutOneWay(ranking[from] ?? 0, ranking[to] ?? 0));
  crew.at(3_000 + cutMs, () => crew.heal());
  crew.run(60_000);
  expect([told(crew).size, twice(crew)]).toEqual([ALERTS, []]);
}
