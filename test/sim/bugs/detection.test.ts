/** Proves that the simulator detects each deliberate bug. */

import { expect, test } from "bun:test";
import { savedRuns } from "../saved-runs.ts";
import { BUGS } from "./bugs.ts";
import { runWithBug } from "./replacements.ts";

const SEARCH = `${import.meta.dir}/search.ts`;
const PAGING = [`${import.meta.dir}/../main.ts`, "paging/stories"];

for (const [bug, { seed, story, failingTest }] of Object.entries(BUGS)) {
  test(`the deliberate bug "${bug}" is detected`, () => {
    expect.hasAssertions();
    if (seed !== undefined) {
      const { output } = runWithBug(bug, "run", [SEARCH, ...seed.map(String)]);
      console.log(`${bug}: ${output.trim()}`);
      expect(output).toStartWith("detected by seed");
    }
    if (story !== undefined)
      expect(runWithBug(bug, "run", [...PAGING, story]).output).toContain("\nViolates ");
    if (failingTest !== undefined) {
      const [file, title] = failingTest;
      const { output } = runWithBug(bug, "test", [`./${file}`, "-t", title]);
      expect(output).toMatch(new RegExp(`\\(fail\\) .*${title}`));
    }
    for (const [name, { injected, invariant }] of savedRuns()) {
      if (injected !== bug) continue;
      const output = expect.stringContaining(invariant);
      expect(runWithBug(bug, "run", [SEARCH, name])).toEqual({ code: 0, output });
    }
  });
}
