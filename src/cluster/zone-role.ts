/**
 * Advertises a member's zone as a pseudo-role, because older releases store and forward all roles
 * without acting on them. The role is sent even for an empty zone, to show that the member supports
 * zone-aware placement.
 */

import type { MemberView } from "./ports.ts";

const ZONE_ROLE_PREFIX = "zone=";

export function withZoneRole(roles: readonly string[], zone: string): readonly string[] {
  return [...new Set(roles), ZONE_ROLE_PREFIX + zone];
}

/** Separates the zone from the other roles. `zone` is absent if the member advertises none. */
export function splitZoneRole(roles: readonly string[]): Pick<MemberView, "roles" | "zone"> {
  const advertised = roles.find((role) => role.startsWith(ZONE_ROLE_PREFIX));
  if (advertised === undefined) return { roles };
  return {
    roles: roles.filter((role) => role !== advertised),
    zone: advertised.slice(ZONE_ROLE_PREFIX.length),
  };
}
