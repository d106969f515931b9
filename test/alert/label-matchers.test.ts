/** Parsing Alertmanager's matchers. */

import { expect, test } from "bun:test";
import { parseLabelMatcher } from "#alert/silences/label-matchers.ts";
import fc from "../support/fc.ts";

test.each([
  ["job=node", "tag:job", "node", false, true],
  [' job != "a b" ', "tag:job", "a b", false, false],
  ['job=~"web\\d+"', "tag:job", "web\\d+", true, true],
  ["job!~a|b", "tag:job", "a|b", true, false],
  ["job=", "tag:job", "", false, true],
  ["job==x", "tag:job", "=x", false, true],
  ['"my label"="x"', "tag:my label", "x", false, true],
  ["topic=cpu", "tag:topic", "cpu", false, true],
  ["kapacitor_topic=cpu", "topic", "cpu", false, true],
])("%s is parsed", (text, name, value, isRegex, isEqual) => {
  expect(parseLabelMatcher(text)).toEqual({ name, value, isRegex, isEqual });
});

test.each(["", "job", "=x", 'job="x', 'job=x"y', "job=~(", '{job="x"}'])(
  "%p is an error",
  (text) => {
    expect(parseLabelMatcher(text)).toBeString();
  },
);

test("any quoted value is read back unchanged", () => {
  const values = fc.string({ unit: fc.constantFrom(...'an "\\\n=~,{é') });
  fc.assert(
    fc.property(values, (value) => {
      expect(parseLabelMatcher(`a=${JSON.stringify(value)}`)).toMatchObject({ value });
    }),
  );
});
