/** The plan of the on-call simulator, for `./scripts/sim`. */

import type { SimPlan } from "../sim-plan.ts";
import { playMonth } from "./month.ts";
import { randomPlan } from "./plan.ts";

export const ONCALL_PLAN: SimPlan = {
  name: "oncall",
  description: "A month of handoffs, swaps, time off and kills",
  members: [1, 3],
  play(seed, { isVerbose, members }) {
    const { actions, ...plan } = randomPlan(seed, members);
    const { story, violations } = playMonth({ ...plan, actions });
    if (isVerbose) console.log([JSON.stringify(plan), ...story].join("\n"));
    return violations;
  },
};
