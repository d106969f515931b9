/** Owners of a topic share no zone and no host while a member of another one is there. */

import { REMOVED } from "#cluster/messages/message.ts";
import type { MemberId } from "#cluster/ports.ts";
import { splitZoneRole } from "#cluster/zone-role.ts";
import type { SimMember } from "../world/sim-member.ts";

/** `present`: members that are surely there. What is wrong, or nothing. */
export function crowded(
  topic: string,
  acting: readonly MemberId[],
  { members, present }: Record<"members" | "present", readonly SimMember[]>,
): string | undefined {
  const owners = acting.flatMap((id) => members.find((member) => member.id === id) ?? []);
  const spare = present.filter(({ id }) => !acting.includes(id));
  for (const [what, of] of [
    ["zone", ({ zone }: SimMember) => zone],
    ["host", ({ address }: SimMember) => address.host],
  ] as const) {
    const taken = new Set(owners.map(of));
    const free = spare.find((member) => !taken.has(of(member)));
    if (taken.size === owners.length || free === undefined) continue;
    const who = owners.map(({ index }) => index).join(", ");
    return `E8: owners ${who} of ${topic} share a ${what} while ${free.index} is in another one`;
  }
  return undefined;
}

/** Does every member of its table say its zone? Before, all rank as releases without zones do. */
export function allSayZones({ swim }: SimMember): boolean {
  const described = [...(swim?.entries() ?? [])].filter(({ rank }) => rank !== REMOVED);
  return described.every(({ profile }) => splitZoneRole(profile?.roles ?? []).zone !== undefined);
}
