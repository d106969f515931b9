/**
 * Finds members that do not know a word of a definition.
 *
 * One of a member's roles is the number of `NEW_WORDS` that it knows, as another one is its zone: members of all releases keep
 * roles and pass them on.
 */

import type { MemberView } from "../ports.ts";
import { KNOWN_WITH_ZONES, NEW_WORDS } from "./capabilities.ts";

const KNOWS = "knows=";

export function rolesWithWords(roles: readonly string[]): readonly string[] {
  return [...roles, KNOWS + NEW_WORDS.length];
}

/** The other roles, and how many words the member knows; `hasZone`: it announces its zone. */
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

/** May a definition say something that the member does not know? */
export function isBehind(member: MemberView): boolean {
  return wordsOf(member) < NEW_WORDS.length;
}

/** The first of a definition's words that the member does not know. */
export function firstUnknown(member: MemberView, used: readonly string[]): string | undefined {
  const unknown = NEW_WORDS.slice(wordsOf(member));
  return unknown.length === 0
    ? undefined
    : used.find((word) => unknown.some((entry) => covers(entry, word)));
}

/** The reason why a definition with these words is refused, with a member that does not know one; `undefined`: all know them. */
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

/** Is there a line for the word, or for what it is a part of? */
export function isNewWord(word: string): boolean {
  return NEW_WORDS.some((entry) => covers(entry, word));
}

function wordsOf({ words = 0 }: MemberView): number {
  return words;
}

/** Options may be written in letters of any case. */
function covers(entry: string, word: string): boolean {
  const [whole, part] = [entry.toLowerCase(), word.toLowerCase()];
  return part === whole || part.startsWith(`${whole} `) || part.startsWith(`${whole}.`);
}
