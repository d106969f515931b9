/** The plans of the history simulator, for `./scripts/sim`. */

import type { ReplayOptions, SimPlan } from "../sim-plan.ts";
import { randomPlan } from "./plan.ts";
import { violationsOf } from "./promises.ts";
import { playRouted, routedPlan } from "./routed.ts";
import { simulate } from "./simulation.ts";
import { headline, storyOf } from "./story.ts";
import { STRAINED } from "./strained.ts";

export const HISTORY_PLANS: readonly SimPlan[] = [
  {
    name: "histories/random",
    description: "Handlers, edits, silences and faults, against the delivery guarantees",
    members: [1, 2, 3],
    options: ["--only", "--log"],
    play: (seed, options) => play(randomPlan(seed, options.members), () => true, options),
  },
  strainedPlan("overloaded", "Three members stall and go down one after another"),
  strainedPlan("partitioned", "Network partitions with redundancy = 2"),
  strainedPlan("healing", "A network partition heals while notifications are queued"),
  strainedPlan("split-edit", "Handlers are edited during a network partition"),
  {
    name: "histories/routes",
    description: "Alerts are posted through alertmanager.yml",
    members: [1, 3],
    options: ["--only"],
    play(seed, options) {
      const { story, violations } = playRouted(chosen(routedPlan(seed, options.members), options));
      if (options.isVerbose) console.log(story.join("\n"));
      return violations;
    },
  },
];

function strainedPlan(name: keyof typeof STRAINED, description: string): SimPlan {
  const { counts, planOf } = STRAINED[name];
  return {
    name: `histories/${name}`,
    description,
    options: ["--only", "--log"],
    play: (seed, options) => play(planOf(seed), counts, options),
  };
}

/** Keeps the kinds of disturbances that `--only` names. */
function chosen(plan, { values }: ReplayOptions) {
  const only = new RegExp(`^(${values.get("--only") ?? ".*"})$`);
  return { ...plan, disturbances: plan.disturbances.filter(({ kind }) => only.test(kind)) };
}

function play(plan, counts, options: ReplayOptions): string[] {
  const recording = simulate(chosen(plan, options));
  for (const { atMs, text } of options.flags.has("--log") ? recording.notes : [])
    console.log(`${(atMs / 1_000).toFixed(3)} ${text}`);
  return violationsOf(recording)
    .filter(counts)
    .map((violation) =>
      options.isVerbose && violation.histories.length > 0
        ? `${headline(violation)}\n${storyOf(violation.histories)}`
        : headline(violation),
    );
}
