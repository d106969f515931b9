/** How members merge what they know of a group's receiver. */

import { expect, test } from "bun:test";
import {
  DROPPED,
  FIRING,
  hashOf,
  mergeEntries,
  RESOLVED,
  UNSURE,
} from "#delivery/routes/group-entry.ts";
import { decodeReport, turnEvent } from "#delivery/routes/turn-events.ts";
import fc from "#test/support/fc.ts";

const entry = (versions, flags, sentMs = 0) => ({
  versions,
  alerts: new Map(flags === undefined ? [] : [[1, flags]]),
  sentMs,
  endedMs: sentMs,
});

test.each([
  [
    "a successor replaces its predecessor",
    entry({ a: 1 }, FIRING),
    entry({ a: 1, b: 2 }),
    undefined,
  ],
  [
    "crossed requests that agree change nothing",
    entry({ a: 1 }, FIRING),
    entry({ b: 1 }, FIRING),
    FIRING,
  ],
  [
    "crossed requests that disagree are sent again",
    entry({ a: 1 }, FIRING),
    entry({ b: 1 }, RESOLVED),
    UNSURE,
  ],
  [
    "a much later request wins",
    entry({ a: 1 }, FIRING),
    entry({ b: 1 }, RESOLVED, 60_000),
    RESOLVED,
  ],
  [
    "an alert that one side never had stays open",
    entry({ a: 1 }, FIRING),
    entry({ b: 1 }, undefined, 60_000),
    UNSURE,
  ],
  [
    "a successful request overrides another member's failed request",
    entry({ a: 1 }, FIRING | UNSURE),
    entry({ b: 1 }, FIRING),
    FIRING,
  ],
  [
    "an alert that has left the group stays dropped",
    entry({ a: 1 }, DROPPED),
    entry({ a: 1 }, FIRING),
    DROPPED,
  ],
])("%s", (_, a, b, flags) => {
  expect([mergeEntries(a, b), mergeEntries(b, a)].map(({ alerts }) => alerts.get(1))).toEqual([
    flags,
    flags,
  ]);
});

test("an entry survives its encoding, and other text is ignored", () => {
  fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.string().map(hashOf), fc.integer({ min: 1, max: 15 }))),
      fc.string(),
      (pairs, text) => {
        const report = { entry: { ...entry({ a: 1 }), alerts: new Map(pairs) }, nowMs: 5 };
        expect(decodeReport(turnEvent("g", { ms: 0, ns: 0 }, report).details)).toEqual(report);
        expect(decodeReport(text)).toBeUndefined();
      },
    ),
  );
});
