import { expect, test } from "bun:test";
import { ListThrottle } from "#http/middleware/list-throttle.ts";
import { VirtualClock } from "#lib/clock.ts";

/** Starts three requests at once that take `workMs` each. Gives the number that has begun at each turn of the event loop. */
async function begunByTurn(workMs: number): Promise<readonly number[]> {
  const clock = new VirtualClock();
  const file = new ListThrottle(clock);
  const begun: number[] = [];
  const begin = async (request: number): Promise<void> => {
    await file.acquire();
    begun.push(request);
    clock.advance(workMs);
  };
  const all: Promise<void>[] = [];
  for (const request of [0, 1, 2]) {
    all.push(begin(request));
    await Promise.resolve();
    await Promise.resolve();
  }
  const seen: number[] = [];
  for (let turn = 0; turn < 3; turn++) {
    seen.push(begun.length);
    await new Promise(setImmediate);
  }
  await Promise.all(all);
  expect(begun).toEqual([0, 1, 2]);
  await new Promise(setImmediate);
  expect(file.acquire()).toBeUndefined();
  return seen;
}

test("requests that take long begin one in each turn, in order", async () => {
  expect(await begunByTurn(50)).toEqual([1, 2, 3]);
});

test("others begin at once", async () => {
  expect(await begunByTurn(1)).toEqual([3, 3, 3]);
});
