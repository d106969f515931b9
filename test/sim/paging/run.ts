/**
 * Plays stories, and prints each one that breaks a rule. A single story also prints its messages.
 *
 *   bun test/sim/paging/run.ts FIRST-LAST [--shrink] [--first] [--delayed | --misled]
 *   bun test/sim/paging/run.ts 'group=false: 0 crit alpha, 20 ack alpha'
 */

import { parseArgs } from "node:util";
import { ExceptionCounts, violationsOf } from "./oracle.ts";
import { play } from "./play.ts";
import {
  delayedStoryOf,
  formatStory,
  misledStoryOf,
  parseStory,
  storyOf,
  TUTORIAL,
} from "./story.ts";

const options = {
  shrink: { type: "boolean" },
  first: { type: "boolean" },
  delayed: { type: "boolean" },
  misled: { type: "boolean" },
} as const;
const { positionals, values } = parseArgs({ options, allowPositionals: true });
const generate = (values.delayed && delayedStoryOf) || (values.misled && misledStoryOf) || storyOf;

/** Drops actions and parts of the setup for as long as the same rule is broken. */
async function shrink(story, rule) {
  let smallest = story;
  const attempt = async (smaller) => {
    if (smaller.actions[0]?.at === undefined || formatStory(smaller) === formatStory(smallest))
      return;
    const run = await play(smaller);
    if (violationsOf(smaller, run).some((text) => text.startsWith(rule))) smallest = smaller;
  };
  if (!story.setup.health)
    await attempt({ ...story, setup: { ...story.setup, members: 1, owners: 1 } });
  for (let i = story.actions.length - 1; i >= 0; i--)
    await attempt({ ...smallest, actions: smallest.actions.toSpliced(i, 1) });
  for (const key of ["route", "policy", "fallback", "caller", "alarms"])
    await attempt({ ...smallest, setup: { ...smallest.setup, [key]: TUTORIAL[key] } });
  return smallest;
}

async function show(story) {
  const run = await play(story);
  const lines = [
    ...run.steps.map(({ at, host, kind, who = "" }) => [at, `# ${kind} ${host ?? ""} ${who}`]),
    ...run.explanations.map(({ at, host, text }) => [at, `? ${host}: ${text}`]),
    ...run.messages.map(({ at, text, to }) => [at, `${to}: ${text.replaceAll("\n", " | ")}`]),
    ...run.reports.map(({ at, by, ids }) => [at, `health, from member ${by}: ${ids}`]),
    ...run.alarms.map(({ at, text, to }) => [at, `${to} (alarm): ${text.split("\n")[0]}`]),
  ].sort(([a], [b]) => a - b);
  console.log(formatStory(story));
  for (const [at, text] of lines) console.log(at.toFixed(1).padStart(8), text);
  return violationsOf(story, run);
}

const counts = new ExceptionCounts();
for (const argument of positionals) {
  const [first, last] = argument.split("-").map(Number);
  if (last === undefined) {
    const violations = await show(first ? generate(first) : parseStory(argument));
    for (const text of violations) console.log(`Violates ${text}`);
    if (violations.length > 0) process.exitCode = 1;
  }
  for (let seed = first; seed <= last && !(values.first && process.exitCode); seed++) {
    const story = generate(seed);
    const [text] = counts.check(story, await play(story));
    if (text === undefined) continue;
    const shown = values.shrink ? await shrink(story, text.split(":")[0]) : story;
    console.log(`seed ${seed}: ${text}\n  '${formatStory(shown)}'`);
    process.exitCode = 1;
  }
}
if (positionals.some((one) => /^\d+-\d+$/.test(one))) counts.print();
