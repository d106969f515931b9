/**
 * Replays seeds of the history simulator.
 *
 *   bun test/sim/histories/run.ts SEED|FIRST-LAST [--members N | --overloaded | --partitioned | --healing | --split-edit] [--routes] [--only KIND,KIND] [--log]
 *
 * For a single seed it prints the story of each wrong history. `--only` keeps those kinds of
 * disturbances, and `--log` prints the members' warnings.
 */

import { parseArgs } from "node:util";
import { healingPlan, overloadedPlan, partitionedPlan, randomPlan } from "./plan.ts";
import { violationsOf } from "./promises.ts";
import { playRouted, routedPlan } from "./routed.ts";
import { simulate } from "./simulation.ts";
import { splitEditPlan } from "./split-edit-plan.ts";
import { headline, storyOf } from "./story.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    members: { type: "string", default: "1" },
    overloaded: { type: "boolean" },
    partitioned: { type: "boolean" },
    healing: { type: "boolean" },
    "split-edit": { type: "boolean" },
    routes: { type: "boolean" },
    only: { type: "string" },
    log: { type: "boolean" },
  },
});
const [first = 1, last = first] = (positionals[0] ?? "1").split("-").map(Number);
const kinds = values.only?.split(",");
const planOf =
  (values.routes && routedPlan) ||
  (values.overloaded && overloadedPlan) ||
  (values.partitioned && partitionedPlan) ||
  (values.healing && healingPlan) ||
  (values["split-edit"] && splitEditPlan) ||
  randomPlan;

for (let seed = first; seed <= last; seed++) {
  const plan = planOf(seed, Number(values.members));
  const disturbances = plan.disturbances.filter(({ kind }) => kinds?.includes(kind) ?? true);
  if (values.routes) {
    const { story, violations } = playRouted({ ...plan, disturbances });
    if (first === last) console.log(story.join("\n"));
    for (const violation of violations) console.log(`seed ${seed}: ${violation}`);
    if (violations.length > 0) process.exitCode = 1;
    continue;
  }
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
