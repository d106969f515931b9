/** A restarted member has missed points, so its first events must not overtake those of its peers. */

import { expect, test } from "bun:test";
import { differences } from "./compare.ts";
import { STREAM, THRESHOLDS } from "./plan.ts";

const CRITICAL_SECOND = 20;

/** The peers get each point later than the restarted members, which miss the only critical one. */
function planOf(restarted, isLocal) {
  return {
    seed: 1,
    members: 3,
    redundancy: 3,
    seconds: 40,
    tasks: [{ id: "t", script: STREAM + THRESHOLDS, isLocal }],
    faults: restarted.map((member) => ({ kind: "kill", member, atMs: 10_000, forMs: 10_600 })),
    valueAt: (_host, second) => (second === CRITICAL_SECOND ? 2 : Number(second > CRITICAL_SECOND)),
    gets: (member, _host, second) => !restarted.includes(member) || second !== CRITICAL_SECOND,
    lagMs: (member) => (restarted.includes(member) ? 0 : 1_300),
  };
}

test.each([[[0]], [[1]], [[2]], [[0, 1]]])(
  "a critical point that restarted members missed is still sent (restarted: %j)",
  (restarted) => {
    for (const isLocal of [false, true])
      expect(differences(planOf(restarted, isLocal))).toEqual([]);
  },
);

test("a rolling restart does not revive the old state of a host that writes to one member", () => {
  const plan = {
    seed: 1,
    members: 2,
    redundancy: 2,
    seconds: 70,
    tasks: [{ id: "t", script: `${STREAM}|difference('v').as('v')|alert().crit(lambda: "v" > 1)` }],
    faults: [
      { kind: "restart", member: 1, atMs: 10_000, forMs: 2_000 },
      { kind: "restart", member: 0, atMs: 40_000, forMs: 2_000 },
    ],
    // Host `a` pauses while its only member restarts.
    valueAt: (host, second) =>
      host === "a" && second > 37 && second < 50 ? undefined : second < 25 ? 0 : 2,
    gets: (member, host) => member === 0 || host !== "a",
  };
  expect(differences(plan)).toEqual([]);
});
