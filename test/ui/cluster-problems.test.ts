/** Tests the formatting of problems on the Cluster page. */

import { expect, test } from "bun:test";
import { adviceText, problemText, reportedBy } from "../../src/ui/cluster/problem.ts";

const B = "b.example:9092";

test.each([
  ["it is not running (failed)", B, `${B} is not running (failed).`],
  ["its clock is 2.0s ahead", B, `${B}: its clock is 2.0s ahead.`],
  [`only ${B} has the task x`, B, `Only ${B} has the task x.`],
  ["all members are on h1", "all", "All members are on h1."],
  ["[http] public-url is set", "all", "[http] public-url is set."],
])("%j about %s is %j", (problem, to, text) => {
  expect(problemText({ from: "all", to, check: "member", problem, advice: "" })).toBe(text);
});

test("the reporting member is named unless all members reported the problem", () => {
  const found = { to: B, check: "rpc", problem: "RPC fails", advice: "restart it" };
  expect(reportedBy({ ...found, from: "a:9092" })).toBe("a:9092");
  expect(reportedBy({ ...found, from: "all" })).toBe("");
  expect(adviceText({ ...found, from: "all" })).toBe("Restart it.");
});
