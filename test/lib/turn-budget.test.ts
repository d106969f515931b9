import { expect, test } from "bun:test";
import { TurnBudget } from "#lib/yield.ts";

test("who comes after a turn's share of work waits for a turn of his own, in order", async () => {
  let now = 0;
  const loop: (() => void)[] = [];
  const nextTurn = async (): Promise<void> => {
    for (const run of loop.splice(0)) run();
    await Promise.resolve();
  };
  const clock = {
    now: () => ({ ms: now, ns: 0 }),
    monoMs: () => now,
    after(_: number, run: () => void) {
      loop.push(run);
      return () => {};
    },
  };
  const turns = new TurnBudget(clock);
  const done: string[] = [];
  expect([turns.take(), turns.take()]).toEqual([undefined, undefined]);
  now += 1;
  for (const name of ["a", "b"]) void turns.take()?.then(() => done.push(name));
  await Promise.resolve();
  expect(done).toEqual([]);
  await nextTurn();
  expect(done).toEqual(["a"]);
  await nextTurn();
  expect(done).toEqual(["a", "b"]);
  await nextTurn();
  expect([turns.take(), loop.length]).toEqual([undefined, 1]);
});
