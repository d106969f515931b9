/** What follows from the partitions of the data that members declare. */

import type { ClusterView } from "./ports.ts";

/** The tags by which senders choose their partition. Empty if no member declares a partition. */
export function partitionTags({ members }: ClusterView): readonly string[] {
  return [...new Set(members.flatMap(({ partition }) => partition?.tags ?? []))].sort();
}

/**
 * True if a member is meant to get other series than this one. A member without a partition may get
 * the same series as any other, as it does while partitions are being introduced.
 */
export function isInOtherPartition({ localId, members }: ClusterView, member: string): boolean {
  const own = members.find(({ id }) => id === localId)?.partition?.name;
  if (own === undefined) return false;
  const other = members.find(({ id }) => id === member)?.partition?.name;
  return other !== undefined && other !== own;
}

export function hasOtherPartitions(view: ClusterView): boolean {
  return view.members.some(({ id }) => isInOtherPartition(view, id));
}
