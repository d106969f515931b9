/** A slow receiver does not delay requests to other receivers. */

import { describe, expect, test } from "bun:test";
import { SENT } from "#alert/outcome.ts";
import { sendHttp } from "#handlers/http/http-sender.ts";
import { RequestGate } from "#handlers/http/request-gate.ts";
import { RECEIVER_REQUESTS_MAX } from "#handlers/limits.ts";
import fc from "#test/support/fc.ts";
import { HttpReceiver, services } from "./support.ts";

const open = new AbortController().signal;

async function turns(): Promise<void> {
  for (let i = 0; i < 5; i++) await Promise.resolve();
}

async function enter(gate: RequestGate, name: string, signal = open): Promise<void> {
  await gate.acquire(name, signal);
}

/** Acquires a slot and returns whether that happened immediately. */
async function tryEnter(gate: RequestGate, name: string, signal = open) {
  const state = { entered: false, refused: "" };
  enter(gate, name, signal).then(
    () => {
      state.entered = true;
    },
    (error: Error) => {
      state.refused = error.message;
    },
  );
  await turns();
  return state;
}

describe("a limit of 4 slots, 2 per receiver", () => {
  test("a hung receiver fills its share and no more", async () => {
    const gate = new RequestGate(4, 2);
    const hung = [];
    for (let i = 0; i < 4; i++) hung.push(await tryEnter(gate, "hung"));
    expect(hung.map(({ entered }) => entered)).toEqual([true, true, false, false]);
    expect((await tryEnter(gate, "other")).entered).toBe(true);
    expect(gate.counts).toEqual({ active: 3, waiting: 2, receivers: 2 });
  });

  test("slots are granted in order, round-robin across receivers", async () => {
    const gate = new RequestGate(2, 2);
    await tryEnter(gate, "a");
    await tryEnter(gate, "a");
    const a = [await tryEnter(gate, "a"), await tryEnter(gate, "a")];
    const b = await tryEnter(gate, "b");
    const entered = () => [...a, b].map((one) => one.entered);
    gate.release("a");
    await turns();
    expect(entered()).toEqual([true, false, false]);
    gate.release("a");
    await turns();
    expect(entered()).toEqual([true, false, true]);
    gate.release("b");
    await turns();
    expect(entered()).toEqual([true, true, true]);
  });

  test("a waiter that times out is removed", async () => {
    const gate = new RequestGate(1, 1);
    await tryEnter(gate, "a");
    const abort = new AbortController();
    const late = await tryEnter(gate, "b", abort.signal);
    abort.abort(new Error("no answer within 30s"));
    await turns();
    expect(late).toEqual({ entered: false, refused: "no answer within 30s" });
    expect(gate.counts).toEqual({ active: 1, waiting: 0, receivers: 1 });
    gate.release("a");
    expect(gate.counts).toEqual({ active: 0, waiting: 0, receivers: 0 });
    expect((await tryEnter(gate, "a", abort.signal)).refused).toBe("no answer within 30s");
  });
});

test("a receiver may exceed its share while half of the slots are free", async () => {
  const gate = new RequestGate(8, 6, 1);
  const first = [];
  for (let i = 0; i < 5; i++) first.push(await tryEnter(gate, "first"));
  expect(first.map(({ entered }) => entered)).toEqual([true, true, true, true, false]);
  const second = [await tryEnter(gate, "second"), await tryEnter(gate, "second")];
  expect(second.map(({ entered }) => entered)).toEqual([true, false]);
  gate.release("second");
  await turns();
  expect(second.map(({ entered }) => entered)).toEqual([true, true]);
  gate.release("first");
  gate.release("first");
  await turns();
  expect(first.map(({ entered }) => entered)).toEqual([true, true, true, true, true]);
});

test("a free slot is acquired without waiting", () => {
  const gate = new RequestGate(2, 1);
  expect(gate.acquire("a", open)).toBeUndefined();
  expect(gate.acquire("a", open)).toBeInstanceOf(Promise);
  expect(gate.counts).toEqual({ active: 1, waiting: 1, receivers: 1 });
});

/** An abort signal that counts how often `aborted` is read. */
function countingSignal(): { readonly signal: AbortSignal; asked(): number } {
  const { signal } = new AbortController();
  let asked = 0;
  signal.throwIfAborted = () => {
    asked++;
  };
  return { signal, asked: () => asked };
}

test("a request asks for a slot once, even when it has to wait", async () => {
  const receiver = new HttpReceiver();
  const release = Promise.withResolvers<void>();
  receiver.answer = async () => {
    await release.promise;
    return new Response(null, { status: 204 });
  };
  const request = { service: "x", url: receiver.url, body: "{}" };
  try {
    const filling = Array.from({ length: RECEIVER_REQUESTS_MAX }, () =>
      sendHttp(services(), request, open),
    );
    const { signal, asked } = countingSignal();
    const late = sendHttp(services(), request, signal);
    expect(asked()).toBe(1);
    release.resolve();
    const outcomes = await Promise.all([...filling, late]);
    expect(outcomes.filter((outcome) => outcome === SENT)).toHaveLength(RECEIVER_REQUESTS_MAX + 1);
    expect(asked()).toBe(1);
    expect(receiver.received).toHaveLength(RECEIVER_REQUESTS_MAX + 1);
  } finally {
    receiver.close();
  }
});

test("limits hold and no waiter starves, in any order of operations", async () => {
  const step = fc.record({ name: fc.constantFrom("a", "b", "c"), enters: fc.boolean() });
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 60 }), async (steps) => {
      const gate = new RequestGate(5, 2);
      const inside = { a: 0, b: 0, c: 0 };
      let asked = 0;
      let done = 0;
      for (const { name, enters } of steps) {
        const key = name as keyof typeof inside;
        if (enters) {
          asked++;
          void enter(gate, key).then(() => {
            inside[key]++;
          });
        } else if (inside[key] > 0) {
          inside[key]--;
          done++;
          gate.release(key);
        }
        await turns();
        const all = inside.a + inside.b + inside.c;
        expect(Math.max(inside.a, inside.b, inside.c)).toBeLessThanOrEqual(2);
        expect(all).toBeLessThanOrEqual(5);
        expect(gate.counts.active).toBe(all);
        expect(gate.counts.active + gate.counts.waiting).toBe(asked - done);
      }
    }),
    { numRuns: 200 },
  );
});

test("sixty receivers that hang in a storm leave a slot for another one", () => {
  const gate = new RequestGate();
  for (let hung = 0; hung < 60; hung++)
    for (let i = 0; i < 100; i++) void gate.acquire(`hung ${hung}`, open);
  expect(gate.acquire("pager", open)).toBeUndefined();
});
