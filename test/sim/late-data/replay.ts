/** The plans of the late-data simulator, for `./scripts/sim`. */

import type { SimPlan } from "../sim-plan.ts";
import { compare } from "./compare.ts";
import { compareLevels, levelStoryOf } from "./levels.ts";
import { describe, storyOf } from "./story.ts";

const receivers = { owed: 0, excused: 0, unpaged: 0 };

export const LATE_DATA_PLANS: readonly SimPlan[] = [
  {
    name: "late-data/stories",
    description: "One rule is interrupted, and must page as if its data were punctual",
    members: [1, 3],
    options: ["--only"],
    play(seed, { isVerbose, members, values }) {
      const story = storyOf(seed, members);
      if (!new RegExp(values.get("--only") ?? "").test(describe(story))) return [];
      const { actual, owed, punctual, violations } = compare(story);
      receivers.owed += owed.length;
      receivers.excused += owed.filter(({ isExcused }) => isExcused).length;
      receivers.unpaged += owed.filter(({ isPaged }) => !isPaged).length;
      if (!isVerbose) return violations;
      console.log(`seed ${seed}: ${describe(story)}`);
      for (const receiver of Object.keys(actual.messages)) {
        const [wanted, got] = [punctual, actual].map(({ messages }) =>
          messages[receiver].map(({ at, sign }) => sign + at).join(" "),
        );
        console.log(`  ${receiver}: punctual [${wanted}], actual [${got}]`);
      }
      console.log([...new Set([...actual.log, ...actual.warnings])].join("\n"));
      return violations;
    },
    summarize() {
      const { owed, excused, unpaged } = receivers;
      console.log(
        `${owed} receivers are owed a page; ${excused} may get none, and ${unpaged} got none`,
      );
      return [];
    },
  },
  {
    name: "late-data/levels",
    description: "The same for an SQL rule with two levels and many series",
    members: [1, 3],
    options: ["--only"],
    play(seed, { isVerbose, members, values }) {
      const story = levelStoryOf(seed, members);
      const description = JSON.stringify({ ...story, hosts: undefined });
      if (!new RegExp(values.get("--only") ?? "").test(description)) return [];
      if (isVerbose) console.log(`seed ${seed}: ${description}`);
      return compareLevels(story);
    },
  },
];
