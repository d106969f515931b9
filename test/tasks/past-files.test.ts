/**
 * Answers of InfluxDB stay as long as somebody reads them or thinks about a script, and no longer.
 */

import { expect, test } from "bun:test";
import { VirtualClock } from "#lib/clock.ts";
import { HistoryCache } from "#tasks/backtest/history-files.ts";
import { PAST_FILES_MAX, PAST_KEPT_MS } from "#tasks/backtest/limits.ts";

function open() {
  const clock = new VirtualClock();
  const removed: string[] = [];
  return { clock, removed, files: new HistoryCache(clock, (path) => removed.push(path)) };
}

test("a file is lent again until it has rested", () => {
  const { clock, removed, files } = open();
  files.keep("a", "1").release();
  clock.advance(PAST_KEPT_MS - 1);
  const again = files.find("a");
  expect(again?.path).toBe("1");
  clock.advance(PAST_KEPT_MS * 2);
  expect(removed).toEqual([]);
  again?.release();
  clock.advance(PAST_KEPT_MS);
  expect(removed).toEqual(["1"]);
  expect(files.find("a")).toBeUndefined();
});

test("of too many the one goes that was used first, but none that is being read", () => {
  const { removed, files } = open();
  const held = files.keep("held", "held");
  for (let i = 0; i < PAST_FILES_MAX; i++) files.keep(`${i}`, `${i}`).release();
  expect(removed).toEqual(["0"]);
  files.close();
  expect(removed).toHaveLength(PAST_FILES_MAX);
  expect(removed).not.toContain("held");
  held.release();
  expect(removed).toContain("held");
});

test("two who asked for the same at once each read their own, and both files go", () => {
  const { removed, files } = open();
  const first = files.keep("a", "1");
  const second = files.keep("a", "2");
  first.release();
  expect(removed).toEqual(["1"]);
  second.release();
  files.close();
  expect(removed).toEqual(["1", "2"]);
});
