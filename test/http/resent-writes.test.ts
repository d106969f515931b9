/** Agents that time out and send a batch again, with a real engine. */

import { expect, test } from "bun:test";
import { snappyCompress } from "hysnappy";
import { createApp } from "#http/app.ts";
import { RESENT_WRITES_MS } from "#ingest/limits.ts";
import { VirtualClock } from "#lib/clock.ts";
import { request1 } from "#test/ingest/support/remote-write.ts";
import { TestEngine } from "#test/support/engine.ts";
import { fakeServices } from "./support/fake-services.ts";

const [OK, CRITICAL] = [0, 3];
const SPIKE = "m value=99 1000\nm value=1 2000\n";
const NEWER = "m value=99 3000\n";
const settle = () => new Promise(setImmediate);

function server() {
  const timers = new VirtualClock();
  let pausedMs = 0;
  const clock = {
    monoMs: () => timers.monoMs() + pausedMs,
    now: () => timers.now(),
    after: (ms, run) => timers.after(ms, run),
  };
  const t = new TestEngine();
  t.start("t", `stream|from()|alert().crit(lambda: "value" > 90).stateChangesOnly().topic('a')`);
  const app = createApp({ ...fakeServices(), clock, engine: t.engine });
  const post = async (path, body, headers) => {
    const response = app.handle(new Request(`http://h${path}`, { method: "POST", body, headers }));
    for (let i = 0; i < 3; i++) {
      await settle();
      t.clock.advance(1);
    }
    return { status: response.then(({ status }) => status) };
  };
  const begin = (body, agent = "Telegraf/1.30", db = "db") =>
    post(`/write?db=${db}&rp=rp`, body, { "User-Agent": agent });
  return {
    t,
    post,
    begin,
    write: async (...args) => (await begin(...args)).status,
    wait: (ms) => timers.advance(ms),
    /** Time passes, but no timer runs. */
    pause: (ms) => {
      pausedMs += ms;
    },
    levels: () => t.alerts.events.map(({ level }) => level),
  };
}

test.each([
  ["before the batch is read", 6_000, 0],
  ["before the response leaves", 0, 6_000],
])("after a pause %s, only the newer lines of a resent batch are evaluated", async (_, ...ms) => {
  const { write, wait, pause, levels } = server();
  await write("m value=1 500\n");
  pause(ms[0]);
  await write(SPIKE);
  pause(ms[1]);
  wait(60_000);
  expect(await write(SPIKE + NEWER)).toBe(204);
  expect(levels()).toEqual([CRITICAL, OK, CRITICAL]);
});

test("a batch that times out several times is evaluated once", async () => {
  const { write, wait, pause, levels } = server();
  for (const body of [SPIKE, SPIKE, SPIKE + NEWER, `${SPIKE + NEWER}m value=1 4000\n`]) {
    expect(await write(body)).toBe(204);
    pause(6_000);
    wait(4_000);
  }
  expect(levels()).toEqual([CRITICAL, OK, CRITICAL, OK]);
});

test("a resent batch is refused until the alerts of its first copy are stored", async () => {
  const { t, begin, write, wait, pause, levels } = server();
  const stored = Promise.withResolvers();
  t.alerts.safe = stored.promise;
  const first = await begin(SPIKE);
  pause(6_000);
  expect(await write(SPIKE + NEWER)).toBe(503);
  stored.resolve();
  expect(await first.status).toBe(204);
  wait(10_000);
  expect(await write(SPIKE + NEWER)).toBe(204);
  expect(levels()).toEqual([CRITICAL, OK, CRITICAL]);
});

test.each([
  ["is stored", true],
  ["cannot be stored", false],
])("a batch that waits for a slow disk and %s is evaluated once", async (_, isStored) => {
  const { t, begin, write, wait, levels } = server();
  const stored = Promise.withResolvers();
  t.alerts.safe = stored.promise;
  const first = await begin(SPIKE);
  wait(10_000);
  const second = await begin(SPIKE);
  if (isStored) stored.resolve();
  else stored.reject(new Error("disk full"));
  t.alerts.safe = Promise.resolve();
  expect([await first.status, await second.status]).toEqual([isStored ? 204 : 500, 503]);
  wait(10_000);
  expect(await write(SPIKE + NEWER)).toBe(204);
  expect(levels()).toEqual([CRITICAL, OK, CRITICAL]);
});

test("a resent remote write is evaluated once", async () => {
  const { post, pause, levels } = server();
  const samples = [99, 1].map((value, i) => [value, 1_000 * (i + 1)]);
  const body = snappyCompress(request1([[{ __name__: "m" }, samples]])).slice();
  const headers = { "Content-Encoding": "snappy", "User-Agent": "Prometheus/3.1" };
  for (let i = 0; i < 2; i++) {
    expect(await (await post("/api/v1/write?db=db&rp=rp", body, headers)).status).toBe(204);
    pause(40_000);
  }
  expect(levels()).toEqual([CRITICAL, OK]);
});

test.each([
  ["the server responded promptly", { pauseMs: 0 }],
  ["the server responded promptly, and at once", { pauseMs: 0, waitMs: 0 }],
  ["the sender is not an agent", { agent: "curl/8.5.0" }],
  ["the lines have no timestamps", { first: "m value=99\nm value=1\n" }],
  ["only the first line is the same", { second: "m value=99 1000\nm value=2 2000\n" }],
  ["the first copy went to another database", { db: "other", expected: [CRITICAL, OK] }],
  ["the first copy is long ago", { waitMs: RESENT_WRITES_MS + 2_000 }],
])("a write is evaluated in full if %s", async (_, options) => {
  const { pauseMs = 6_000, waitMs = 4_000, first = SPIKE, second = first, agent, db } = options;
  const { write, wait, pause, levels } = server();
  await write(first, agent, db);
  pause(pauseMs);
  wait(waitMs);
  expect(await write(second, agent)).toBe(204);
  expect(levels()).toEqual(options.expected ?? [CRITICAL, OK, CRITICAL, OK]);
});
