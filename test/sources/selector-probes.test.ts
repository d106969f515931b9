import { expect, test } from "bun:test";
import { VirtualClock } from "#lib/clock.ts";
import { SelectorProbes } from "#sources/selector-probes.ts";

const SOURCE = { cluster: "", offsetMs: 0 };
const INTERVAL_MS = 240_000;

function prober(isWhole = true) {
  const clock = new VirtualClock();
  const asked: string[] = [];
  const prom = ({ text }) => ({
    async run() {
      asked.push(text);
      if (text.includes("count(bad)")) throw new Error("too many samples");
      return { isWhole, remarks: [] };
    },
  });
  const probes = new SelectorProbes({ prom }, clock);
  const counts = (all: string[]) =>
    all.map((one) => probes.countOf(SOURCE, one, INTERVAL_MS)?.count);
  const round = async (selectors: string[], ms = 30_000) => {
    counts(selectors);
    probes.probeDue();
    await new Promise(setImmediate);
    clock.advance(ms);
    return counts(selectors);
  };
  return { asked, round };
}

test("equal selectors are probed once, in a bounded number of queries, until they are due again", async () => {
  const { asked, round } = prober();
  const selectors = Array.from({ length: 1_200 }, (_, i) => `m${i % 600}`);
  expect(new Set(await round(selectors))).toEqual(new Set([0, undefined]));
  expect(asked).toHaveLength(10);
  await round(selectors);
  expect(new Set(await round(selectors))).toEqual(new Set([0]));
  expect(asked).toHaveLength(12);
});

test("a selector that the server rejects does not keep the others unknown", async () => {
  const { round } = prober();
  const selectors = ["a", "bad", "c", "d"];
  await round(selectors, INTERVAL_MS);
  await round(selectors, INTERVAL_MS);
  expect(await round(selectors)).toEqual([0, undefined, 0, 0]);
});

test("a partial result does not prove that a selector is empty", async () => {
  expect(await prober(false).round(["a"])).toEqual([undefined]);
});

test("a server that hangs delays only the first of several rules that are saved in a row", async () => {
  const clock = new VirtualClock();
  let asked = 0;
  const run = (_range, _take, signal) => {
    asked++;
    return new Promise((_, reject) => signal.addEventListener("abort", reject));
  };
  const probes = new SelectorProbes({ prom: () => ({ run }) }, clock);
  const first = probes.countNow(SOURCE, ["a"]);
  clock.advance(2_000);
  expect([await first, await probes.countNow(SOURCE, ["b"])]).toEqual([new Map(), new Map()]);
  expect(asked).toBe(1);
});
