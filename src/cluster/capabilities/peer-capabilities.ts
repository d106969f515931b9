/**
 * Finds members that lack a capability that a definition requires.
 *
 * A member advertises the number of `CAPABILITIES` that it supports as a pseudo-role, because all
 * releases store and forward roles.
 */

import type { MemberView } from "../ports.ts";
import {
  CAPABILITIES,
  CAPABILITY_COUNT_WITH_ZONES,
  type Capability,
  RELEASE_CAPABILITY_COUNTS,
} from "./capabilities.ts";

const CAPABILITY_ROLE_PREFIX = "knows=";

export function withCapabilityRole(roles: readonly string[]): readonly string[] {
  return [...roles, CAPABILITY_ROLE_PREFIX + CAPABILITIES.length];
}

/**
 * Separates the capability count from the other roles. `hasZone` is true if the member advertises a
 * zone.
 */
export function splitCapabilityRole(
  roles: readonly string[],
  hasZone: boolean,
): Required<Pick<MemberView, "roles" | "capabilityCount">> {
  const advertised = roles.find((role) => role.startsWith(CAPABILITY_ROLE_PREFIX));
  if (advertised === undefined)
    return { roles, capabilityCount: hasZone ? CAPABILITY_COUNT_WITH_ZONES : 0 };
  const count = Number(advertised.slice(CAPABILITY_ROLE_PREFIX.length));
  return {
    roles: roles.filter((role) => role !== advertised),
    capabilityCount: Number.isSafeInteger(count) ? count : 0,
  };
}

/** True if the member lacks any capability of this release. */
export function lacksCapabilities(member: MemberView): boolean {
  return capabilityCountOf(member) < CAPABILITIES.length;
}

/** Returns the first capability in `used` that the member lacks. */
export function firstMissingCapability(
  member: Pick<MemberView, "capabilityCount">,
  used: readonly Capability[],
): string | undefined {
  const unknown = CAPABILITIES.slice(capabilityCountOf(member)).flat();
  return unknown.length === 0
    ? undefined
    : used.find((capability) => unknown.some((entry) => covers(entry, capability)));
}

/**
 * Returns an error message that names a member lacking one of the capabilities, or `undefined` if
 * all members support them.
 */
export function missingCapabilityError(
  members: readonly MemberView[],
  used: () => readonly Capability[],
): string | undefined {
  const outdated = members.filter(lacksCapabilities);
  if (outdated.length === 0) return undefined;
  const required = used();
  for (const member of outdated) {
    const capability = firstMissingCapability(member, required);
    if (capability === undefined) continue;
    return `member ${member.id} (${member.apiAddress}) does not know ${capability}; upgrade all members first`;
  }
  return undefined;
}

/**
 * Returns the newest release that lacks one of the capabilities, and that capability. Releases with
 * fewer than `countMin` capabilities do not count.
 */
export function newestReleaseWithout(
  used: () => readonly Capability[],
  countMin: number,
): { readonly release: string; readonly capability: string } | undefined {
  for (const [release, capabilityCount] of Object.entries(RELEASE_CAPABILITY_COUNTS)) {
    if (capabilityCount < countMin) break;
    const capability = firstMissingCapability({ capabilityCount }, used());
    if (capability !== undefined) return { release, capability };
  }
  return undefined;
}

/** True if `CAPABILITIES` lists the capability or one of its parents. */
export function isListedCapability(capability: string): boolean {
  return CAPABILITIES.flat().some((entry) => covers(entry, capability));
}

function capabilityCountOf({ capabilityCount = 0 }: Pick<MemberView, "capabilityCount">): number {
  return capabilityCount;
}

/** Option names are case-insensitive. */
function covers(entry: string, capability: string): boolean {
  const [whole, part] = [entry.toLowerCase(), capability.toLowerCase()];
  return part === whole || part.startsWith(`${whole} `) || part.startsWith(`${whole}.`);
}
