/**
 * Advertises a member's zone as a pseudo-role, because older releases store and forward all roles
 * without acting on them. The role is sent even for an empty zone, to show that the member supports
 * zone-aware placement.
 */

import type { MemberView } from "./ports.ts";

const ZONE = "zone=";

export function rolesWithZone(roles: readonly string[], zone: string): readonly string[] {
  return [...new Set(roles), ZONE + zone];
}

/** Separates the zone from the other roles. `zone` is absent if the member advertises none. */
export function splitRoles(roles: readonly string[]): Pick<MemberView, "roles" | "zone"> {
  const said = roles.find((role) => role.startsWith(ZONE));
  if (said === undefined) return { roles };
  return { roles: roles.filter((role) => role !== said), zone: said.slice(ZONE.length) };
}
