/** Finds replicated definitions that a member does not support, for example after a downgrade. */

import type { Capability } from "#cluster/capabilities/capabilities.ts";
import {
  firstMissingCapability,
  lacksCapabilities,
} from "#cluster/capabilities/peer-capabilities.ts";
import type { MemberView } from "#cluster/ports.ts";
import type { Problem } from "./report.ts";

/** A handler, cluster task or template, and the capabilities that it needs. */
export interface Defined {
  /** The display name, such as `handler TOPIC/ID` or `task ID`. */
  readonly name: string;
  readonly words: readonly Capability[];
}

/** Maximum names listed in a finding. The rest are only counted. */
const NAMED_MAX = 5;

/**
 * Describes the capabilities that the member lacks and the definitions that need them, or returns
 * `undefined`.
 */
export function describeMissingCapabilities(
  member: MemberView,
  defined: () => Iterable<Defined>,
): string | undefined {
  if (!lacksCapabilities(member)) return undefined;
  const words = new Set<string>();
  const names: string[] = [];
  for (const { name, words: used } of defined()) {
    const word = firstMissingCapability(member, used);
    if (word === undefined) continue;
    words.add(word);
    names.push(name);
  }
  if (names.length === 0) return undefined;
  const more = names.length - NAMED_MAX;
  const where = names.slice(0, NAMED_MAX).join(", ") + (more > 0 ? ` and ${more} more` : "");
  return `it does not support ${[...words].join(", ")} (${where})`;
}

export function missingCapabilityProblems(
  members: readonly MemberView[],
  defined: () => Iterable<Defined>,
): readonly Problem[] {
  return members.flatMap((member) => {
    const problem = describeMissingCapabilities(member, defined);
    if (problem === undefined) return [];
    const advice = "upgrade it: until then it cannot run these tasks or handlers";
    return [{ from: "all", to: member.apiAddress, check: "version", problem, advice }];
  });
}
