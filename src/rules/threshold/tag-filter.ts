/** The tag filter of the rule form, in the syntax of matchers. */

import { tickReference, tickString } from "#lib/formats/tick-text.ts";
import type { Matcher } from "#matchers/matcher.ts";
import { parseTerm, splitTerms } from "#matchers/syntax.ts";

/** Its name is that of a tag. */
export type TagMatcher = Matcher;

export function parseFilter(text: string): { matchers: readonly TagMatcher[]; errorText: string } {
  const matchers: TagMatcher[] = [];
  for (const term of splitTerms(text)) {
    const parsed = parseTerm(term.startsWith("tag:") ? term : `tag:${term}`);
    const errorText = parsed ? problemOf(parsed) : `Write the filter "${term}" as TAG=VALUE.`;
    if (parsed === undefined || errorText !== "") return { matchers: [], errorText };
    matchers.push({ ...parsed, name: parsed.name.slice("tag:".length) });
  }
  return { matchers, errorText: "" };
}

function problemOf({ isRegex, name, value }: Matcher): string {
  if (name.endsWith("\\") || (!isRegex && value.endsWith("\\")))
    return "A filter cannot end with a backslash.";
  if (!isRegex && /[*,]/.test(value))
    return `= compares the exact text. For a pattern, write ${name.slice("tag:".length)}=~db.* or ${name.slice("tag:".length)}=~a|b, and separate filters with spaces.`;
  try {
    if (isRegex) new RegExp(value);
    return "";
  } catch {
    return `${value} is not a valid regular expression.`;
  }
}

export function matchesFilter(
  matchers: readonly TagMatcher[],
  tags: Readonly<Record<string, string>>,
): boolean {
  return matchers.every(({ isEqual, isRegex, name, value }) => {
    const own = tags[name];
    // In a script, a condition on a missing tag is never true.
    if (own === undefined) return false;
    return (isRegex ? new RegExp(`^(?:${value})$`).test(own) : own === value) === isEqual;
  });
}

export function whereLines(matchers: readonly TagMatcher[]): readonly string[] {
  const conditions = matchers.map(({ isEqual, isRegex, name, value }) => {
    const pattern = value.replace(/\\.|\//g, (one) => (one === "/" ? "\\/" : one));
    return isRegex
      ? `${tickReference(name)} ${isEqual ? "=~" : "!~"} /^(?:${pattern})$/`
      : `${tickReference(name)} ${isEqual ? "==" : "!="} ${tickString(value)}`;
  });
  return conditions.length === 0 ? [] : [`        .where(lambda: ${conditions.join(" AND ")})`];
}
