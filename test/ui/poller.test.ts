/** Tests that polling continues after slow, hanging and outdated requests. */

import { expect, test } from "bun:test";
import { VirtualClock } from "#lib/clock.ts";
import { Poller } from "../../src/ui/api/poller.ts";

const EVERY_MS = 2_000;

/** A poller with a virtual clock, a fake tab, and responses that the test controls. */
class World {
  readonly clock = new VirtualClock();
  readonly asked: { readonly signal: AbortSignal; readonly answer: (text: string) => void }[] = [];
  readonly shown: string[] = [];
  isHidden = false;
  isAway = false;
  readonly poller: Poller<string>;

  constructor(inBackground = false) {
    this.poller = new Poller<string>({
      everyMs: EVERY_MS,
      inBackground,
      load: (signal) =>
        new Promise((answer) => {
          this.asked.push({ signal, answer });
        }),
      answered: (answer) => this.shown.push("data" in answer ? answer.data : "refused"),
      nowMs: () => this.clock.monoMs(),
      after: (ms, run) => this.clock.after(ms, run),
      isHidden: () => this.isHidden,
      isAway: () => this.isAway,
    });
    this.poller.ask();
  }

  async pass(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= 500) {
      this.clock.advance(Math.min(500, left));
      for (let turn = 0; turn < 8; turn++) await Promise.resolve();
    }
  }

  async answer(text: string): Promise<void> {
    this.asked.at(-1)?.answer(text);
    await this.pass(1);
  }
}

test("a hanging request is aborted and retried with a longer timeout", async () => {
  const world = new World();
  await world.answer("one");
  await world.pass(EVERY_MS);
  expect([world.asked.length, world.poller.lateMs]).toEqual([2, 0]);
  await world.pass(8_500);
  expect([world.asked.length, world.asked[1]?.signal.aborted]).toEqual([3, true]);
  expect(world.poller.lateMs).toBeGreaterThan(10_000);
  await world.pass(12_000);
  expect(world.asked.length).toBe(3);
  await world.answer("two");
  expect(world.shown).toEqual(["one", "two"]);
});

test("after a slow response, the next request follows within ten seconds", async () => {
  const world = new World();
  await world.pass(7_000);
  await world.answer("late");
  await world.pass(9_000);
  expect(world.asked.length).toBe(1);
  await world.pass(1_500);
  expect(world.asked.length).toBe(2);
});

test("a hidden tab polls only in background mode, and polls immediately when it is shown", async () => {
  const [page, count] = [new World(), new World(true)];
  for (const world of [page, count]) {
    await world.answer("one");
    world.isHidden = true;
    world.poller.looked();
    await world.pass(2 * EVERY_MS);
  }
  expect([page.asked.length, count.asked.length]).toEqual([1, 2]);
  page.isHidden = false;
  page.poller.looked();
  expect(page.asked.length).toBe(2);
});

test("responses to superseded requests and after closing are ignored", async () => {
  const world = new World();
  world.poller.ask();
  world.asked[0]?.answer("old");
  await world.pass(1);
  expect(world.shown).toEqual([]);
  world.poller.close();
  await world.answer("new");
  expect(world.shown).toEqual([]);
});
