/** The plans of the paging simulator, for `./scripts/sim`. */

import type { SimPlan } from "../sim-plan.ts";
import { ExceptionCounts, violationsOf } from "./oracle.ts";
import { play } from "./play.ts";
import {
  delayedStoryOf,
  formatStory,
  loneStoryOf,
  misledStoryOf,
  parseStory,
  storyOf,
  TUTORIAL,
} from "./story.ts";

export const PAGING_PLANS: readonly SimPlan[] = [
  simPlan("stories", storyOf, "Nine actions in an incident, against the rules of paging"),
  simPlan("delayed", delayedStoryOf, "The same with a second rota that has `after`"),
  simPlan("lone", loneStoryOf, "An escalation of one person, and a server that stays down"),
  simPlan("misled", misledStoryOf, "The same with a wrong clock or a restored disk"),
];

function simPlan(name: string, generate: typeof storyOf, description: string): SimPlan {
  const counts = new ExceptionCounts();
  return {
    name: `paging/${name}`,
    description,
    options: ["--shrink"],
    async play(seed, { flags, isVerbose }) {
      const story = generate(seed);
      const violations = isVerbose ? await show(story) : counts.check(story, await play(story));
      const [first, ...others] = violations;
      if (first === undefined || !flags.has("--shrink")) return violations;
      return [`${first}\n  '${formatStory(await shrink(story, first.split(":")[0]))}'`, ...others];
    },
    playStory: (line) => show(parseStory(line)),
    summarize() {
      counts.print();
      return [];
    },
  };
}

/** Drops actions and parts of the setup for as long as the same rule is broken. */
async function shrink(story, rule) {
  let smallest = story;
  const attempt = async (smaller) => {
    if (smaller.actions[0]?.at === undefined || formatStory(smaller) === formatStory(smallest))
      return;
    // An action can depend on one that was dropped, as a restore does on its snapshot.
    const run = await play(smaller).catch(() => undefined);
    if (run && violationsOf(smaller, run).some((text) => text.startsWith(rule))) smallest = smaller;
  };
  if (!story.setup.health && !story.actions.some(({ kind }) => kind === "snapshot"))
    await attempt({ ...story, setup: { ...story.setup, members: 1, owners: 1 } });
  for (let i = story.actions.length - 1; i >= 0; i--)
    await attempt({ ...smallest, actions: smallest.actions.toSpliced(i, 1) });
  for (const key of ["route", "policy", "fallback", "caller", "alarms"])
    if (smallest.setup[key] !== "alone")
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
