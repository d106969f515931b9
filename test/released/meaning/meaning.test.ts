/** The current build treats the corpus as the last release did, except for the listed corrections. */

import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { quietPeriod, until } from "#test/support/until.ts";
import { CORPUS, RECORD_PATH } from "./corpus.ts";
import { CORRECTIONS } from "./corrections.ts";
import { Session } from "./session.ts";

const recorded = JSON.parse(readFileSync(RECORD_PATH, "utf8"));
const corrected = { ...recorded, ...CORRECTIONS };

test.concurrent.each(Object.entries(CORPUS))(
  "%s: results are those of the last release",
  async (name, play) => {
    const results = {};
    await using session = new Session([], {
      result: (key, value) => Object.assign(results, { [`${name}: ${key}`]: value }),
      async wait(key, read) {
        const count = corrected[`${name}: ${key}`].flat().length;
        if (count === 0) await quietPeriod(1_000);
        await until(`the requests of "${key}"`, () => read().flat().length >= count || read());
      },
    });
    await play(session);
    const expected = Object.entries(corrected).filter(([key]) => key.startsWith(`${name}: `));
    expect(Object.keys(results)).toEqual(expected.map(([key]) => key));
    // Objects may gain fields.
    for (const [key, value] of expected)
      expect({ value: results[key] }, key).toMatchObject({ value });
  },
);

test("each correction changes a recorded result", () => {
  const isIdle = (key) => !(key in recorded) || Bun.deepEquals(recorded[key], CORRECTIONS[key]);
  expect(Object.keys(CORRECTIONS).filter(isIdle)).toEqual([]);
});
