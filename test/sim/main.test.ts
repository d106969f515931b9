/** `./scripts/sim`, as a process. */

import { expect, test } from "bun:test";
import { PLANS } from "./plans.ts";

function sim(...args: string[]): { code: number; output: string } {
  const child = Bun.spawnSync([process.execPath, `${import.meta.dir}/main.ts`, ...args]);
  return { code: child.exitCode, output: `${child.stdout}${child.stderr}` };
}

test("without arguments, every plan is listed", () => {
  const names = sim().output.match(/^\S+/gm);
  expect(names).toEqual(PLANS.map(({ name }) => name));
});

test("the help describes the simulator of every plan", () => {
  const headings = sim("--help").output.split("\n");
  const simulators = PLANS.map(({ name }) => name.replace(/\/.*/, "/"));
  expect(simulators.filter((name) => !headings.includes(name))).toEqual([]);
});

test("a hunt prints a command that replays its failure", () => {
  const hunt = sim("--hunt", "0.001", "paging/stories", "--from", "685");
  const [, command = "", violation] =
    /^FAILED \.\/scripts\/sim (.*)\n {2}(.*)/m.exec(hunt.output) ?? [];
  expect([hunt.code, command]).toEqual([1, "paging/stories 685"]);
  expect(sim(...command.split(" "))).toEqual({
    code: 1,
    output: expect.stringContaining(`Violates ${violation}`),
  });
});

test("a range of seeds that pass exits with code 0", () => {
  expect(sim("cluster/membership", "1-2")).toEqual({ code: 0, output: "0 of 2 seeds failed\n" });
});

test("an option that a plan would ignore is an error", () => {
  expect(sim("oncall", "1", "--shrink")).toEqual({
    code: 2,
    output: "--shrink does not apply to oncall\n",
  });
});
