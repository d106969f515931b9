/**
 * Replays seeds of the late-data simulator.
 *
 *   bun test/sim/late-data/run.ts SEED|FIRST-LAST [--members 1|3] [--only PATTERN]
 *
 * For a single seed it prints the story, and what each receiver gets. `--only` plays the stories
 * whose description matches.
 */

import { parseArgs } from "node:util";
import { compare } from "./compare.ts";
import { describe, storyOf } from "./story.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { members: { type: "string", default: "1" }, only: { type: "string", default: "" } },
});
const [first = 1, last = first] = (positionals[0] ?? "1").split("-").map(Number);

let [played, failed] = [0, 0];
for (let seed = first; seed <= last; seed++) {
  const story = storyOf(seed, Number(values.members));
  if (!new RegExp(values.only).test(describe(story))) continue;
  played++;
  const { actual, punctual, violations } = compare(story);
  if (violations.length > 0) failed++;
  else if (first !== last) continue;
  console.log(`seed ${seed}: ${describe(story)}`);
  if (violations.length > 0) console.log(`  ${violations.join("; ")}`);
  const shown = (name) => first === last || name === "program" || violations[0].startsWith(name);
  for (const receiver of Object.keys(actual.messages).filter(shown)) {
    const [wanted, got] = [punctual, actual].map(({ messages }) =>
      messages[receiver].map(({ at, sign }) => sign + at).join(" "),
    );
    console.log(`  ${receiver}: punctual [${wanted}], actual [${got}]`);
  }
  if (first === last) console.log([...new Set([...actual.log, ...actual.warnings])].join("\n"));
}
console.log(`${played} stories, ${failed} with a violation`);
process.exitCode = failed === 0 ? 0 : 1;
