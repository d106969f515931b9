/**
 * Replays seeds of the history simulator.
 *
 *   bun test/sim/histories/run.ts SEED|FIRST-LAST [--members N | --overloaded] [--only KIND,KIND] [--log]
 *
 * For a single seed it prints the story of each wrong history. `--only` keeps those kinds of
 * disturbances, and `--log` prints the members' warnings.
 */

import { parseArgs } from "node:util";
import { overloadedPlan, randomPlan } from "./plan.ts";
import { violationsOf } from "./promises.ts";
import { simulate } from "./simulation.ts";
import { headline, storyOf } from "./story.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    members: { type: "string", default: "1" },
    overloaded: { type: "boolean" },
    only: { type: "string" },
    log: { type: "boolean" },
  },
});
const [first = 1, last = first] = (positionals[0] ?? "1").split("-").map(Number);
const kinds = values.only?.split(",");

for (let seed = first; seed <= last; seed++) {
  const plan = values.overloaded ? overloadedPlan(seed) : randomPlan(seed, Number(values.members));
  const disturbances = plan.disturbances.filter(({ kind }) => kinds?.includes(kind) ?? true);
  const recording = simulate({ ...plan, disturbances });
  for (const { atMs, text } of values.log ? recording.notes : []) {
    console.log(`${(atMs / 1_000).toFixed(3)} ${text}`);
  }
  for (const violation of violationsOf(recording)) {
    process.exitCode = 1;
    console.log(`seed ${seed}: ${headline(violation)}`);
    if (first === last && violation.histories.length > 0) console.log(storyOf(violation.histories));
  }
}
