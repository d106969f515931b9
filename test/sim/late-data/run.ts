/**
 * Replays seeds of the late-data simulator.
 *
 *   bun test/sim/late-data/run.ts SEED|FIRST-LAST [--members 1|3] [--only PATTERN] [--levels]
 *
 * For a single seed it prints the story, and what each receiver gets. `--only` plays the stories
 * whose description matches. `--levels` plays the stories of `levels.ts` instead.
 */

import { parseArgs } from "node:util";
import { compare } from "./compare.ts";
import { compareLevels, levelStoryOf } from "./levels.ts";
import { describe, storyOf } from "./story.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    members: { type: "string", default: "1" },
    only: { type: "string", default: "" },
    levels: { type: "boolean" },
  },
});
const [first = 1, last = first] = (positionals[0] ?? "1").split("-").map(Number);

let [played, failed] = [0, 0];
const receivers: { isExcused: boolean; isPaged: boolean }[] = [];
for (let seed = first; seed <= last; seed++) (values.levels ? checkLevels : checkStory)(seed);
console.log(`${played} stories, ${failed} with a violation`);
if (receivers.length > 0) {
  const excused = receivers.filter(({ isExcused }) => isExcused).length;
  const unpaged = receivers.filter(({ isPaged }) => !isPaged).length;
  console.log(
    `${receivers.length} receivers are owed a page; ${excused} may get none, and ${unpaged} got none`,
  );
}
process.exitCode = failed === 0 ? 0 : 1;

function checkLevels(seed: number): void {
  const story = levelStoryOf(seed, Number(values.members));
  const description = JSON.stringify({ ...story, hosts: undefined });
  if (!new RegExp(values.only).test(description)) return;
  played++;
  const violations = compareLevels(story);
  if (violations.length === 0) return;
  failed++;
  console.log([`seed ${seed}: ${description}`, ...violations].join("\n  "));
}

function checkStory(seed: number): void {
  const story = storyOf(seed, Number(values.members));
  if (!new RegExp(values.only).test(describe(story))) return;
  played++;
  const { actual, owed, punctual, violations } = compare(story);
  receivers.push(...owed);
  if (violations.length > 0) failed++;
  else if (first !== last) return;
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
