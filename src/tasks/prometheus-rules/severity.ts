/** Finds the level of an alert from its label `severity`, in rule files and in alerts that other programs send. */

import { CRITICAL, INFO, type Level, WARNING } from "#alert/level.ts";
import { compileRegex } from "#tick/lambda/regex.ts";

/** Expressions for its values, as scripts have them, too. Any other value is a warning. */
export const CRITICAL_WORDS = "(?i)^(critical|crit|page|emergency|fatal|disaster|error|high)$";
export const INFO_WORDS = "(?i)^(info|informational|notice|low|none|debug)$";

export function levelOfSeverity(severity: string): Level {
  if (compileRegex(CRITICAL_WORDS).test(severity)) return CRITICAL;
  return compileRegex(INFO_WORDS).test(severity) ? INFO : WARNING;
}

/** Annotations that say what is wrong; the first one that an alert has is the best. */
export const TELLING_ANNOTATIONS = ["summary", "message", "description", "title"] as const;
