/** Maps the `severity` label to a level, for rule files and for alerts received from Prometheus. */

import { CRITICAL, INFO, type Level, WARNING } from "#alert/level.ts";
import { compileRegex } from "#tick/lambda/regex.ts";

/** Patterns for severity values, also used in generated scripts. Any other value is a warning. */
export const CRITICAL_WORDS = "(?i)^(critical|crit|page|emergency|fatal|disaster|error|high)$";
export const INFO_WORDS = "(?i)^(info|informational|notice|low|none|debug)$";

export function levelOfSeverity(severity: string): Level {
  if (compileRegex(CRITICAL_WORDS).test(severity)) return CRITICAL;
  return compileRegex(INFO_WORDS).test(severity) ? INFO : WARNING;
}

/** Annotations that describe an alert, in order of preference. */
export const DESCRIPTIVE_ANNOTATIONS = ["summary", "message", "description", "title"] as const;
