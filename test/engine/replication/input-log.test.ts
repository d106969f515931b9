import { expect, test } from "bun:test";
import { InputLog } from "#engine/replication/input-log.ts";
import { VirtualClock } from "#lib/clock.ts";
import { makeSeries } from "#model/series.ts";

test.each([
  ["advance in real time for 30 seconds", [10, 20, 30, 40], 10, 40],
  ["advance in real time for less", [10, 20, 30], 10, 200],
  ["are replayed quickly", [10, 20, 30, 40, 50, 60], 1, 200],
  ["are retried again and again", [10, 20, 10, 20, 10, 20], 10, 200],
  ["alternate with new ones", [10, 210, 30, 230, 50, 250, 70], 10, 250],
])("the newest timestamp of a series whose older points %s", (_, seconds, everyS, newestS) => {
  const clock = new VirtualClock();
  const log = new InputLog({ dbrps: [], measurements: new Set() }, clock, () => {});
  const series = makeSeries("db", "rp", "m", { host: "a" });
  for (const second of [200, ...seconds]) {
    log.push({ series, timeMs: second * 1_000, timeNs: 0 });
    clock.advance(everyS * 1_000);
  }
  expect(log.tallies.of(series).newest).toBe(newestS * 1_000);
});
