/** The limits of catching up, and a `deadman` below a query that fails. */

import { describe, expect, test } from "bun:test";
import { CATCH_UP_PERIODS_MAX, RESUME_STOPPED_MS } from "#engine/limits.ts";
import { TestEngine, taskOf } from "#test/support/engine.ts";
import { giving } from "#test/support/fake-ports.ts";

const sql = (schedule: string, text = "at >= $start"): string =>
  `batch|querySQL('${text}')${schedule}|alert().crit(lambda: TRUE).topic('t')`;
const hosts = (...names: readonly string[]) =>
  giving(
    ...names.map((host) => ({
      name: "m",
      tags: { host },
      columns: ["time", "v"],
      values: [["1970-01-01T00:00:00Z", 1]],
    })),
  );

/** `respond` gets the end of each period in seconds. `read` lists those that it has not rejected. */
function open(respond = (_second: number, _take): unknown => undefined, options = {}) {
  const saved = new Map();
  const snapshots = {
    load: (id) => saved.get(id),
    save: async (id, snapshot) => void saved.set(id, structuredClone(snapshot)),
  };
  const t = new TestEngine({ snapshots, ...options });
  const read: number[] = [];
  t.outside.queries.sql = () => ({
    async run({ stop }, take) {
      await respond(stop.ms / 1000, take);
      read.push(stop.ms / 1000);
    },
  });
  async function advance(seconds: number, step = 1): Promise<void> {
    for (let left = seconds; left > 0; left -= step) {
      t.clock.advance(1000 * step);
      await new Promise(setImmediate);
    }
  }
  const start = (script: string): void =>
    expect(t.engine.start(taskOf("t", script, {}, "batch"))).toEqual({ kind: "started" });
  return { t, read, advance, start };
}

const fail = (): Promise<never> => Promise.reject(new Error("refused"));

describe("a rule that reads periods", () => {
  test("runs the ticks that came during a slow query, and another rule skips them", async () => {
    const ticksOf = async (text: string) => {
      const slow = (second) => second === 10 && new Promise((end) => t.clock.after(35_000, end));
      const { t, read, advance, start } = open(slow);
      start(sql(".every(10s)", text));
      await advance(50);
      return read;
    };
    expect(await ticksOf("at >= $start")).toEqual([10, 20, 30, 40, 50]);
    expect(await ticksOf("SELECT 1")).toEqual([10, 20, 50]);
  });

  test("catches up on a bounded number, and reports the others", async () => {
    const { t, read, advance, start } = open(() => t.clock.now().ms < 1_200_000 && fail());
    start(sql(".every(1s)"));
    await advance(1_200, 20);
    expect([new Set(read).size, read.at(-1)]).toEqual([CATCH_UP_PERIODS_MAX, 1_200]);
    expect(t.engine.stats("t").nodeStats["querySQL1"]).toMatchObject({ ticks_skipped: 200 });
    expect(t.engine.warnings("t")).toEqual([
      "querySQL1: has skipped the rows from 1970-01-01T00:00:00Z to 1970-01-01T00:03:20Z: they are too old to catch up on",
    ]);
  });

  test("reports that it is behind if its query is slower than its interval", async () => {
    const { t, advance, start } = open(() => new Promise((end) => t.clock.after(20_000, end)));
    start(sql(".every(10s)"));
    await advance(800, 10);
    expect(t.engine.warnings("t")).toEqual(["querySQL1: is 6 minutes behind"]);
  });

  test("skips and reports a period that fails while later ones do not", async () => {
    const delivered: number[] = [];
    const { t, advance, start } = open((second, take) =>
      second === 20 ? fail() : hosts(`h${second}`)(take),
    );
    start(sql(".every(10s)"));
    await advance(50);
    for (const { level, tags } of t.alerts.events) if (level > 0) delivered.push(tags["host"]);
    expect(delivered).toEqual(["h10", "h30", "h40", "h50"]);
    expect(t.engine.warnings("t").join()).toMatch(/00:10Z to .*00:20Z: the query fails only/);
  });

  test.each([
    ["a longer offset", 5, ".every(10s).offset(15s)", [10, 20, 30]],
    ["a longer interval", 5, ".every(20s)", [10, 30]],
    ["a short time as disabled", 25, ".every(10s)", [10, 20, 30, 40, 50, 60]],
    ["a long time as disabled", RESUME_STOPPED_MS / 1000 + 1, ".every(10s)", [10, 81, 91, 101]],
  ])("continues correctly after %s", async (_, seconds, schedule, expected) => {
    const { t, read, advance, start } = open();
    start(sql(".every(10s)"));
    await advance(10);
    await t.engine.stop("t");
    await advance(seconds);
    start(sql(schedule));
    await advance(30);
    expect(read).toEqual(expected);
  });

  test("delivers a large result exactly once if it is stopped half-way", async () => {
    const names = Array.from({ length: 3_000 }, (_, i) => `h${i}`);
    const { t, advance, start } = open((second, take) => second === 10 && hosts(...names)(take));
    start(sql(".every(10s)"));
    await advance(9);
    t.clock.advance(1_000);
    while (t.alerts.events.length === 0) await Promise.resolve();
    expect(t.alerts.events.length).toBeLessThan(names.length);
    await t.engine.stop("t");
    start(sql(".every(10s)"));
    await advance(5);
    expect(t.alerts.events.map(({ tags }) => tags["host"])).toEqual(names);
  });
});

describe("a deadman below a query", () => {
  /** Host b is silent from second 200. Each host has ten points per interval. */
  async function alertsOf(holdsDeadman: boolean, disturb: (second: number, t) => unknown) {
    const respond = async (second, take) => {
      await disturb(second, t);
      await hosts("a", ...(second < 200 ? ["b"] : []))(take);
    };
    const { t, advance, start } = open(respond, { holdsDeadman });
    start(`batch|querySQL('SELECT 1').every(2s)|deadman(4.0, 20s).id('{{ index .Tags "host" }}')
      .stateChangesOnly().topic('t')`);
    await advance(400);
    return t.alerts.events.map(({ id, level, time }) => `${id} ${level} ${time.ms > 200_000}`);
  }
  const outage = (second) => second > 50 && second < 135 && fail();

  test.each([
    ["an outage", outage],
    ["a hang", (second, t) => second === 50 && new Promise((end) => t.clock.after(85_000, end))],
    ["frequent failures", (second) => second > 40 && second % 10 !== 2 && fail()],
  ])("keeps its level during %s, and fires for a silent host", async (_, disturb) => {
    expect(await alertsOf(true, disturb)).toEqual(["b 3 true"]);
  });

  test("fires for every host during an outage without source-alerts", async () => {
    expect(await alertsOf(false, outage)).toContain("a 3 false");
  });
});
