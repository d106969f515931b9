/** Plans whose faults suspend some guarantees, each with the violations that still count. */

import { healingPlan, overloadedPlan, partitionedPlan } from "./plan.ts";
import { splitEditPlan } from "./split-edit-plan.ts";

const only =
  (...names: string[]) =>
  ({ promise }): boolean =>
    names.includes(promise);
const isRepeat = only("duplicate", "order", "stray recovery");

export const STRAINED = {
  // A member that was away may repeat a level, which the manual allows.
  overloaded: {
    planOf: overloadedPlan,
    counts: only("last word", "gap", "order", "group level", "at rest"),
  },
  // Both sides of a partition send, so events can repeat or arrive out of order.
  partitioned: { planOf: partitionedPlan, counts: only("last word", "group level", "at rest") },
  healing: { planOf: healingPlan, counts: only("last word", "at rest") },
  "split-edit": { planOf: splitEditPlan, counts: (violation) => !isRepeat(violation) },
};
