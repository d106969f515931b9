/** Matchers as people type them, the same as on the command line: `topic=disk tag:host=~db.* level!=CRITICAL`. */

import type { Alert } from "../alerts/alert.ts";
import { wordsOf } from "../alerts/filter/filter.ts";
import type { Matcher } from "../api/answers.ts";
import { matcherValue } from "./draft.ts";

export interface Read {
  readonly matchers: readonly Matcher[];
  /** The first word that is none. */
  readonly problem: string;
}

export function readMatchers(text: string): Read {
  const matchers: Matcher[] = [];
  for (const word of wordsOf(text)) {
    const match = /^(topic|id|level|tag:[^=!~]+)(=~|!~|!=|=)(.*)$/s.exec(word.replaceAll('"', ""));
    if (match === null) {
      const advice = "Use topic, id, level or tag:KEY, followed by =, !=, =~ or !~ and a value.";
      return { matchers: [], problem: `Invalid matcher: ${word}. ${advice}` };
    }
    const [, name = "", how = "", value = ""] = match;
    matchers.push({ name, value, isRegex: how.endsWith("~"), isEqual: how.startsWith("=") });
  }
  return { matchers, problem: "" };
}

/** As the server judges; an expression that this browser does not understand covers nothing here. */
export function isCovered(alert: Alert, matchers: readonly Matcher[]): boolean {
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
