/**
 * Replays seeds of the on-call simulator.
 *
 *   bun test/sim/oncall/run.ts SEED|FIRST-LAST [--members N]
 *
 * For a single seed it prints the plan and the whole month.
 */

import { parseArgs } from "node:util";
import { playMonth } from "./month.ts";
import { randomPlan } from "./plan.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { members: { type: "string", default: "1" } },
});
const [first = 1, last = first] = (positionals[0] ?? "1").split("-").map(Number);

let [pages, failed] = [0, 0];
for (let seed = first; seed <= last; seed++) {
  const { actions, ...plan } = randomPlan(seed, Number(values.members));
  const outcome = playMonth({ ...plan, actions });
  if (first === last) console.log([JSON.stringify(plan), ...outcome.story].join("\n"));
  const shown = first === last ? outcome.violations : outcome.violations.slice(0, 1);
  for (const violation of shown) console.log(`seed ${seed}: ${violation}`);
  pages += outcome.pages;
  if (shown.length > 0) failed++;
}
console.log(`${last - first + 1} months, ${pages} pages, ${failed} months with a violation`);
process.exitCode = failed === 0 ? 0 : 1;
