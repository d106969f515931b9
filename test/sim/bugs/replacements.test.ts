import { expect, test } from "bun:test";
import { BUGS } from "./bugs.ts";
import { faultySources } from "./replacements.ts";

test.each(Object.entries(BUGS))(
  "the replacements of the deliberate bug %s match the source",
  (_, { replacements }) => {
    expect(faultySources(replacements).size).toBeGreaterThan(0);
  },
);

test("a replacement that does not match the source is an error", () => {
  expect(() => faultySources([["main.ts", "no such text", ""]])).toThrow("0 matches");
});
