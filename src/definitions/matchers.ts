/** The short form of silence matchers, such as `tag:host=db1`, in arguments and files. */

import type { Matcher } from "#api/silences.ts";

const MATCHER = /^(topic|id|level|tag:[^=!~]+)(=~|!~|!=|=)(.*)$/s;

/** Returns `undefined` if the matcher is invalid. */
export function parseMatcher(text: string): Matcher | undefined {
  const [, name, operator = "", value = ""] = MATCHER.exec(text) ?? [];
  if (name === undefined) return undefined;
  return { name, value, isRegex: operator.endsWith("~"), isEqual: operator.startsWith("=") };
}

export function invalidMatcherText(text: string): string {
  return `invalid matcher ${text}: expected topic, id, level or tag:KEY, followed by =, !=, =~ or !~ and a value`;
}

export function formatMatcher({ name, value, isRegex, isEqual }: Matcher): string {
  return `${name}${isRegex ? (isEqual ? "=~" : "!~") : isEqual ? "=" : "!="}${value}`;
}
