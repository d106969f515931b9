/** Minimizes a plan whose cluster differs from the reference server. */

import { compare } from "./compare.ts";
import type { Plan } from "./plan.ts";

/** Drops each task and each fault without which the plan still fails. */
export function shrink(plan: Plan): Plan {
  let smallest = plan;
  for (const key of ["tasks", "faults"] as const) {
    for (let i = plan[key].length - 1; i >= 0; i--) {
      const smaller = { ...smallest, [key]: smallest[key].toSpliced(i, 1) };
      if (fails(smaller)) smallest = smaller;
    }
  }
  return smallest;
}

function fails(plan: Plan): boolean {
  try {
    return compare(plan).some(({ excuses }) => excuses.length === 0);
  } catch {
    // The remaining tasks raise no alert, or an edit has lost its task.
    return false;
  }
}
