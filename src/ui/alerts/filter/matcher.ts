/** The matcher syntax that silences and the alert filters share, such as `tag:host=~web.*`. */

import type { Matcher } from "#api/silences.ts";

const MATCHER = /^([^=!~]+)(=~|!~|!=|=)(.*)$/s;
const SILENCE_NAME = /^(?:topic|id|level|tag:.+)$/s;
/** Filters also accept `topic:disk` for `topic=disk`. */
const SHORTHAND = /^(?!tag:[^=!~]+[=!])([^\s=!~:"]+):(.*)$/s;

/** Splits text into terms. Values with spaces are quoted: `host="a b"`. */
export function splitTerms(text: string): readonly string[] {
  return text.match(/(?:"[^"]*"|[^\s"])+|"/g) ?? [];
}

export const unquote = (text: string): string => text.replaceAll('"', "");

function parseMatcher(term: string): Matcher | undefined {
  const [, name, operator = "", value = ""] = MATCHER.exec(unquote(term)) ?? [];
  if (name === undefined) return undefined;
  return { name, value, isRegex: operator.endsWith("~"), isEqual: operator.startsWith("=") };
}

/** Returns undefined unless the term is a matcher on `topic`, `id`, `level` or `tag:KEY`. */
export function parseSilenceMatcher(term: string): Matcher | undefined {
  const matcher = parseMatcher(term);
  return matcher !== undefined && SILENCE_NAME.test(matcher.name) ? matcher : undefined;
}

/** Accepts every silence matcher, and tags without `tag:`. Returns undefined for search text. */
export function parseFilterMatcher(term: string): Matcher | undefined {
  if (term.startsWith('"')) return parseSilenceMatcher(term);
  const [, name, value = ""] = SHORTHAND.exec(term) ?? [];
  if (name === undefined) return parseMatcher(term);
  return { name, value: unquote(value), isRegex: false, isEqual: true };
}

/**
 * Tests a value as the server does: a regex must match the whole value, and levels are upper case.
 * A regex that the browser cannot compile matches nothing.
 */
export function compileMatcher(matcher: Matcher): (found: string) => boolean {
  const { name, value, isRegex, isEqual } = matcher;
  if (!isRegex) {
    const wanted = name === "level" ? value.toUpperCase() : value;
    return (found) => (found === wanted) === isEqual;
  }
  try {
    const regex = new RegExp(`^(?:${value})$`, "u");
    return (found) => regex.test(found) === isEqual;
  } catch {
    return () => false;
  }
}
