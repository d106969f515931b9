import { expect, test } from "bun:test";
import { CRITICAL, INFO, OK, WARNING } from "#alert/level.ts";
import { exceededLimitIssues } from "#health/checks/exceeded-limits.ts";

test("an exceeded limit has the level of the ignored alerts, but at least WARNING", () => {
  const limits = [OK, INFO, CRITICAL].map((level) => ({ level, node: "n", reason: "", task: "t" }));
  const levels = exceededLimitIssues(limits).map(({ level }) => level);
  expect(levels).toEqual([WARNING, WARNING, CRITICAL]);
});
