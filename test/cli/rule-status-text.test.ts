import { expect, test } from "bun:test";
import { formatValues } from "#api/rule-status-text.ts";

test.each([
  ["-998055988646.4878", "-998.056G"],
  ["90.00123456", "90.0012"],
  ["1798761600", "1798761600"],
  ["1.10", "1.10"],
  ["NaN", "NaN"],
])("the value %s of a series is shown as %s", (value, shown) => {
  expect(formatValues({ values: { value } })).toBe(`value=${shown}`);
});
