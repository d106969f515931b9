/** The matcher syntax that silences and the alert filters share, such as `tag:host=~web.*`. */

interface Matcher {
  readonly name: string;
  readonly value: string;
  readonly isRegex: boolean;
  readonly isEqual: boolean;
}

const MATCHER = /^([^=!~]+)(=~|!~|!=|=)(.*)$/s;
const SILENCE_NAME = /^(?:topic|id|level|tag:.+)$/s;
/** Filters also accept `topic:disk` for `topic=disk`. */
const SHORTHAND = /^(?!tag:[^=!~]+[=!])([^\s=!~:"]+):(.*)$/s;

/** Splits text into terms. Values with spaces are quoted: `host="a b"`. */
export function splitTerms(text: string): readonly string[] {
  return text.match(/(?:"[^"]*"|[^\s"])+|"/g) ?? [];
}

export const unquote = (text: string): string => text.replaceAll('"', "");

/** Parses one matcher, in which quotes have no special meaning. */
export function parseMatcher(text: string): Matcher | undefined {
  const [, name, operator = "", value = ""] = MATCHER.exec(text) ?? [];
  if (name === undefined) return undefined;
  return { name, value, isRegex: operator.endsWith("~"), isEqual: operator.startsWith("=") };
}

/** Returns undefined unless the term is a matcher on `topic`, `id`, `level` or `tag:KEY`. */
export function parseSilenceMatcher(term: string): Matcher | undefined {
  const matcher = parseMatcher(unquote(term));
  return matcher !== undefined && SILENCE_NAME.test(matcher.name) ? matcher : undefined;
}

/** Accepts every silence matcher, and tags without `tag:`. Returns undefined for search text. */
export function parseFilterMatcher(term: string): Matcher | undefined {
  if (term.startsWith('"')) return parseSilenceMatcher(term);
  const [, name, value = ""] = SHORTHAND.exec(term) ?? [];
  if (name === undefined) return parseMatcher(unquote(term));
  return { name, value: unquote(value), isRegex: false, isEqual: true };
}

/**
 * Tests a value as a silence does: a regex must match the whole value, and levels are upper case.
 * A regex that cannot be compiled matches nothing.
 */
export function compileMatcher(
  matcher: Matcher,
  compileRegex = (pattern: string): { test(text: string): boolean } => new RegExp(pattern, "u"),
): (found: string) => boolean {
  const { name, value, isRegex, isEqual } = matcher;
  if (!isRegex) {
    const wanted = name === "level" ? value.toUpperCase() : value;
    return (found) => (found === wanted) === isEqual;
  }
  try {
    const regex = compileRegex(`^(?:${value})$`);
    return (found) => regex.test(found) === isEqual;
  } catch {
    return () => false;
  }
}
