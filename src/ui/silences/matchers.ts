/**
 * Parses and evaluates matchers in the CLI's syntax: `topic=disk tag:host=~db.* level!=CRITICAL`.
 */

import type { Matcher } from "#api/silences.ts";
import type { Alert } from "../alerts/alert.ts";
import { compileMatcher, parseSilenceMatcher, splitTerms } from "../alerts/filter/matcher.ts";
import { matcherValue } from "./draft.ts";

export interface ParsedMatchers {
  readonly matchers: readonly Matcher[];
  /** The error for the first invalid matcher, or an empty string. */
  readonly errorText: string;
}

export function parseMatchers(text: string): ParsedMatchers {
  const matchers: Matcher[] = [];
  for (const word of splitTerms(text)) {
    const matcher = parseSilenceMatcher(word);
    if (matcher === undefined) {
      const advice = "Use topic, id, level or tag:KEY, followed by =, !=, =~ or !~ and a value.";
      return { matchers: [], errorText: `Invalid matcher: ${word}. ${advice}` };
    }
    matchers.push(matcher);
  }
  return { matchers, errorText: "" };
}

export function matchesAll(alert: Alert, matchers: readonly Matcher[]): boolean {
  return matchers.every((matcher) =>
    compileMatcher(matcher)(
      matcher.name === "level" ? alert.level : matcherValue(alert, matcher.name),
    ),
  );
}
