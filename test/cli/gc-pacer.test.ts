/** When the daemon starts a garbage collection. */

import { expect, test } from "bun:test";
import { paceCollections } from "#cli/process/gc-pacer.ts";
import { VirtualClock } from "#lib/clock.ts";

test.each([
  ["an idle server", { cores: 0.002, liveMiB: 15, mibPerMinute: 0.1 }, { young: 8, full: 0 }],
  ["quiet rules", { cores: 0.03125, liveMiB: 120, mibPerMinute: 20 }, { young: 120, full: 5 }],
  ["a busy server", { cores: 0.5, liveMiB: 120, mibPerMinute: 20 }, { young: 600, full: 0 }],
  ["a large heap", { cores: 0.03125, liveMiB: 500, mibPerMinute: 20 }, { young: 120, full: 0 }],
])("the collections in ten minutes of %s", (_, { cores, liveMiB, mibPerMinute }, expected) => {
  const clock = new VirtualClock();
  const counts = { young: 0, full: 0 };
  let fullMs = 0;
  paceCollections(clock, {
    cpuMs: () => cores * clock.monoMs(),
    heapBytes: () => 2 ** 20 * (liveMiB + (mibPerMinute * (clock.monoMs() - fullMs)) / 60_000),
    collect(isFull) {
      counts[isFull ? "full" : "young"]++;
      if (isFull) fullMs = clock.monoMs();
    },
  });
  clock.advance(600_000);
  expect(counts).toEqual(expected);
});
