import { expect, test } from "bun:test";
import { classify } from "#engine/time/series-mark.ts";

const NOW = { wallMs: 1_000_000, monoMs: 700_000 };

/** All times are in seconds, and timestamps are relative to the server's clock. */
test.each([
  ["the first point, however old", { newest: -Infinity }, -900, "current"],
  ["the next point", { newest: -10 }, 0, "current"],
  ["a repeat of the newest timestamp", { newest: -10 }, -10, "current"],
  ["the present after a long pause", { newest: -900 }, 0, "current"],
  ["a point a minute ahead", { newest: -10 }, 60, "current"],
  ["a point that is further ahead", { newest: -10 }, 61, "future"],
  ["the present after a mark has crept into the future", { newest: 100 }, 0, "current"],
  ["a backfill after a mark in the future", { newest: 100 }, -900, "old"],
  ["a small step back of a clock that stays ahead", { newest: 100 }, 80, "old"],
  ["a slow clock that returns from far in the future", { newest: 3_300 }, -300, "current"],
  ["an earlier point", { newest: -10 }, -11, "old"],
  ["an earlier point after 59 s of old ones", { newest: -70, waited: 59 }, -900, "old"],
  ["an earlier point after a minute of old ones", { newest: -70, waited: 60 }, -900, "clock step"],
  [
    "an earlier point within two intervals",
    { newest: -70, interval: 300, waited: 599 },
    -900,
    "old",
  ],
  [
    "an earlier point after two intervals",
    { newest: -70, interval: 300, waited: 600 },
    -900,
    "clock step",
  ],
  ["a small step of a slow series", { newest: -70, interval: 300, waited: 60 }, -100, "clock step"],
])("%s is classified", (_, { newest, interval = 0, waited }, second, expected) => {
  const mark = {
    newestMs: NOW.wallMs + 1_000 * newest,
    intervalMs: 1_000 * interval,
    oldSinceMs: waited === undefined ? undefined : NOW.monoMs - 1_000 * waited,
  };
  expect(classify(mark, NOW.wallMs + 1_000 * second, NOW)).toBe(expected);
});
