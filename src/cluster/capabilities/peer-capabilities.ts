/**
 * Finds members that lack a capability that a definition requires.
 *
 * A member advertises the number of `CAPABILITIES` that it supports as a pseudo-role, because all
 * releases store and forward roles.
 */

import type { MemberView } from "../ports.ts";
import { KNOWN_WITH_ZONES, NEW_WORDS } from "./capabilities.ts";

const KNOWS = "knows=";

export function rolesWithWords(roles: readonly string[]): readonly string[] {
  return [...roles, KNOWS + NEW_WORDS.length];
}

/**
 * Separates the capability count from the other roles. `hasZone` is true if the member advertises a
 * zone.
 */
export function splitWords(
  roles: readonly string[],
  hasZone: boolean,
): Required<Pick<MemberView, "roles" | "words">> {
  const said = roles.find((role) => role.startsWith(KNOWS));
  if (said === undefined) return { roles, words: hasZone ? KNOWN_WITH_ZONES : 0 };
  const count = Number(said.slice(KNOWS.length));
  return {
    roles: roles.filter((role) => role !== said),
    words: Number.isSafeInteger(count) ? count : 0,
  };
}

/** True if the member lacks any capability of this release. */
export function isBehind(member: MemberView): boolean {
  return wordsOf(member) < NEW_WORDS.length;
}

/** Returns the first capability in `used` that the member lacks. */
export function firstUnknown(member: MemberView, used: readonly string[]): string | undefined {
  const unknown = NEW_WORDS.slice(wordsOf(member));
  return unknown.length === 0
    ? undefined
    : used.find((word) => unknown.some((entry) => covers(entry, word)));
}

/**
 * Returns an error message that names a member lacking one of the capabilities, or `undefined` if
 * all members support them.
 */
export function wordsProblem(
  members: readonly MemberView[],
  used: () => readonly string[],
): string | undefined {
  const behind = members.filter(isBehind);
  if (behind.length === 0) return undefined;
  const words = used();
  for (const member of behind) {
    const word = firstUnknown(member, words);
    if (word === undefined) continue;
    return `member ${member.id} (${member.apiAddress}) does not know ${word}; upgrade all members first`;
  }
  return undefined;
}

/** True if `CAPABILITIES` lists the capability or one of its parents. */
export function isNewWord(word: string): boolean {
  return NEW_WORDS.some((entry) => covers(entry, word));
}

function wordsOf({ words = 0 }: MemberView): number {
  return words;
}

/** Option names are case-insensitive. */
function covers(entry: string, word: string): boolean {
  const [whole, part] = [entry.toLowerCase(), word.toLowerCase()];
  return part === whole || part.startsWith(`${whole} `) || part.startsWith(`${whole}.`);
}
