/**
 * Parses and evaluates matchers in the CLI's syntax: `topic=disk tag:host=~db.* level!=CRITICAL`.
 */

import type { Alert } from "../alerts/alert.ts";
import { splitTerms } from "../alerts/filter/filter.ts";
import type { Matcher } from "../api/responses.ts";
import { matcherValue } from "./draft.ts";

export interface ParsedMatchers {
  readonly matchers: readonly Matcher[];
  /** The error for the first invalid matcher, or an empty string. */
  readonly errorText: string;
}

export function parseMatchers(text: string): ParsedMatchers {
  const matchers: Matcher[] = [];
  for (const word of splitTerms(text)) {
    const match = /^(topic|id|level|tag:[^=!~]+)(=~|!~|!=|=)(.*)$/s.exec(word.replaceAll('"', ""));
    if (match === null) {
      const advice = "Use topic, id, level or tag:KEY, followed by =, !=, =~ or !~ and a value.";
      return { matchers: [], errorText: `Invalid matcher: ${word}. ${advice}` };
    }
    const [, name = "", how = "", value = ""] = match;
    matchers.push({ name, value, isRegex: how.endsWith("~"), isEqual: how.startsWith("=") });
  }
  return { matchers, errorText: "" };
}

/** Mirrors the server's matching. A regex that the browser cannot compile matches nothing. */
export function matchesAll(alert: Alert, matchers: readonly Matcher[]): boolean {
  return matchers.every(({ name, value, isRegex, isEqual }) => {
    const found = name === "level" ? alert.level : matcherValue(alert, name);
    if (!isRegex) return (found === (name === "level" ? value.toUpperCase() : value)) === isEqual;
    try {
      return new RegExp(`^(?:${value})$`, "u").test(found) === isEqual;
    } catch {
      return false;
    }
  });
}
