/**
 * Translates between Alertmanager's label matchers and the matchers of silences. A label is a tag,
 * and three reserved labels stand for an alert's topic, ID and level.
 */

import { regexError } from "#tick/lambda/regex.ts";
import type { SilenceMatcher } from "./silence.ts";

export const RESERVED_LABELS = {
  topic: "kapacitor_topic",
  id: "kapacitor_id",
  level: "kapacitor_level",
} as const;

const LABEL_BY_NAME: ReadonlyMap<string, string> = new Map(Object.entries(RESERVED_LABELS));
const NAME_BY_LABEL = new Map([...LABEL_BY_NAME].map(([name, label]) => [label, name]));
const TAG = "tag:";

/** Returns the name of the silence matcher that reads this label. */
export function matcherNameOf(label: string): string {
  return NAME_BY_LABEL.get(label) ?? TAG + label;
}

/** The inverse of `matcherNameOf`. */
export function labelOf(name: string): string {
  return name.startsWith(TAG) ? name.slice(TAG.length) : (LABEL_BY_NAME.get(name) ?? name);
}

const NAME_AND_OPERATOR = /^("(?:[^"\\]|\\.)+"|[^\s"{}=!~,]+)\s*(=~|!~|!=|=)/s;
const QUOTED = /^"(?:[^"\\]|\\.)*"$/s;
const UNQUOTED = /^(?:[^"\\]|\\.|\\$)*$/s;

/** Parses a matcher such as `job=~"node|db"`. Quotes are optional. Returns it or an error message. */
export function parseLabelMatcher(text: string): SilenceMatcher | string {
  const trimmed = text.trim();
  const [start = "", label, operator = ""] = NAME_AND_OPERATOR.exec(trimmed) ?? [];
  if (label === undefined) return 'expected a matcher such as job="node"';
  const rest = trimmed.slice(start.length).trimStart();
  if (!QUOTED.test(rest) && !UNQUOTED.test(rest)) return "the value has an unescaped double quote";
  const value = unquote(rest);
  const isRegex = operator.endsWith("~");
  const name = matcherNameOf(unquote(label));
  const error = isRegex ? regexError(value) : undefined;
  return error ?? { name, value, isRegex, isEqual: operator.startsWith("=") };
}

/** As in Alertmanager, an unknown escape such as `\d` keeps its backslash. */
function unquote(text: string): string {
  const inner = text.startsWith('"') ? text.slice(1, -1) : text;
  return inner.replace(/\\([n"\\])/g, (_, char: string) => (char === "n" ? "\n" : char));
}
