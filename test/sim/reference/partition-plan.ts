/** Declares two partitions, splits the hosts between them, and moves one host to the other. */

import { type Plan, randomPlan } from "./plan.ts";

/** It is always critical, and must neither recover nor count as missing when it moves. */
const MOVING = "d";
const MOVE_SECOND = 45;

/** Each partition has `size` members. */
export function partitionPlan(seed: number, size: number): Plan {
  const plan = randomPlan(seed, 2 * size);
  const seconds = Math.max(plan.seconds, 200);
  const partitionOf = (member: number): string => (member % 2 === 0 ? "left" : "right");
  const homeOf = (host: string, second: number): string =>
    host === "a" || (host === MOVING && second < MOVE_SECOND) ? "left" : "right";
  return {
    ...plan,
    seconds,
    // As `clusterSettings` has it for a member of a partition.
    redundancy: 0,
    taskRedundancy: plan.redundancy,
    partitionOf,
    agents: [["a", "b", "c", MOVING]],
    gets: (member, host, second) => partitionOf(member) === homeOf(host, second),
    valueAt: (host, second) => (host === MOVING ? 2 : plan.valueAt(host, second)),
  };
}
