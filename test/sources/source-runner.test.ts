/** How the rules of one source share its connections and its timeout. */

import { expect, test } from "bun:test";
import { VirtualClock } from "#lib/clock.ts";
import { PROBE_TIMEOUT_MS, SLOW_QUERY_MS } from "#sources/limits.ts";
import { SourceRunner } from "#sources/source-runner.ts";
import { configOf } from "#test/support/wired-member.ts";

const config = configOf('defaults = "1.5"');

function open(connections: number, timeoutMs: number, probeMs = 0) {
  const clock = new VirtualClock();
  const runner = new SourceRunner({ clock, config: () => config });
  const load = { now: 0, max: 0 };
  const wait = (ms: number, signal?: AbortSignal): Promise<void> =>
    new Promise((resolve, reject) => {
      clock.after(ms, resolve);
      signal?.addEventListener("abort", () => reject(signal.reason));
    });
  const probe = (signal: AbortSignal) => wait(probeMs, signal);
  const source = { section: "sql", id: "db", title: "db", connections, timeoutMs, probe };
  runner.addSection(() => [source]);
  /** Returns a function that queries, and resolves to its end time or its error. */
  const rule = (queryMs: number, takeMs = 0) => {
    const client = runner.open(() => source);
    const ask = () => async (take, signal) => {
      load.max = Math.max(load.max, ++load.now);
      await wait(queryMs, signal).finally(() => load.now--);
      await take({});
      signal.throwIfAborted();
    };
    return () =>
      client
        .run(ask, () => wait(takeMs), new AbortController().signal)
        .then(
          () => clock.monoMs(),
          ({ message }) => message,
        );
  };
  async function advance(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= 250) {
      await new Promise(setImmediate);
      clock.advance(250);
      await new Promise(setImmediate);
    }
  }
  return { advance, load, rule, runner };
}

test("rules on a locked table delay another rule once, and then leave it a connection", async () => {
  const { advance, load, rule } = open(4, 30_000);
  const locked = Array.from({ length: 6 }, () => rule(1e9));
  const quick = rule(250);
  const failures = Promise.all(locked.map((query) => query()));
  const first = quick();
  await advance(31_000);
  expect(await first).toBeLessThan(4 * SLOW_QUERY_MS);
  expect(new Set(await failures)).toEqual(
    new Set(["the query took longer than its timeout of 30 s"]),
  );
  for (const query of locked) void query();
  await advance(1_000);
  const second = quick();
  await advance(2_000);
  expect([await second, load.max]).toEqual([32_500, 4]);
});

test("slow rules use all connections of a source that has no others, and all finish", async () => {
  const { advance, load, rule } = open(2, 30_000);
  const slow = [rule(5_000), rule(5_000)];
  for (const round of [1, 2]) {
    load.max = 0;
    const ends = Promise.all(slow.map((query) => query()));
    await advance(6_000);
    expect([await ends, load.max]).toEqual([Array(2).fill(6_000 * round - 750), 2]);
  }
});

test("waiting for a connection counts towards the timeout, and processing rows does not", async () => {
  const { advance, rule } = open(1, 2_000);
  const ends = Promise.all([rule(1_000, 5_000)(), rule(250)()]);
  await advance(7_000);
  expect(await ends).toEqual([6_000, "the query took longer than its timeout of 2 s"]);
});

test("a source without a timeout is reported when it hangs", async () => {
  const { advance, rule, runner } = open(1, 0, 1e9);
  void rule(1e9)();
  await advance(2 * PROBE_TIMEOUT_MS + 1_000);
  expect(runner.checkSources()).toMatchObject([{ source: { id: "db" } }]);
});
