/**
 * Notices members that were removed from the cluster, by comparing each view of the members with the one before.
 *
 * A member leaves the list only when an operator removes it; dead members and those that left stay in it. When the
 * cluster ID changes, this member itself went to another cluster, and no member was removed.
 */

import type { ClusterView, Membership, MemberView } from "./ports.ts";

/** Calls `departed` once with every member that is removed from now on, as it was last seen. */
export function onDeparture(
  membership: Pick<Membership, "view" | "onChange">,
  departed: (member: MemberView) => void,
): void {
  let before: ClusterView = membership.view();
  membership.onChange((now) => {
    const earlier = before;
    before = now;
    if (earlier.clusterId !== now.clusterId) return;
    const here = new Set(now.members.map(({ id }) => id));
    for (const member of earlier.members) {
      if (!here.has(member.id) && member.id !== now.localId) departed(member);
    }
  });
}
