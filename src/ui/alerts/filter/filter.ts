/**
 * The filter syntax of the alert list, such as `topic=disk host=~web.* critical text`. All terms must
 * match. A value that no alert has exactly is treated as a prefix.
 */

import { isUnacknowledged } from "../../acks/ack-format.ts";

import { matcherValue } from "../../silences/draft.ts";
import { type Alert, propertyOf } from "../alert.ts";
import { compileMatcher, parseFilterMatcher, splitTerms, unquote } from "./matcher.ts";

const UNACKNOWLEDGED = "unacknowledged";
/** `nobody` is the keyword of earlier releases, and may be in bookmarked URLs. */
const UNACKNOWLEDGED_KEYWORDS = [UNACKNOWLEDGED, "nobody"];

type Predicate = (alert: Alert) => boolean;

export function compileFilter(text: string, alerts: readonly Alert[]): Predicate {
  const tests = splitTerms(text).map((word) => compileTerm(word, alerts));
  return (alert) => tests.every((test) => test(alert));
}

/** Adds the term to the filter, or removes it if it is already there. */
export function toggleTerm(filter: string, word: string): string {
  const words = splitTerms(filter);
  const next = words.includes(word) ? words.filter((one) => one !== word) : [...words, word];
  return next.join(" ");
}

/** Returns a filter term that matches exactly this value. */
export function termFor(name: string, value: string): string {
  // After `=`, a leading tilde would start a regex.
  const operator = value.startsWith("~") ? ":" : "=";
  return `${name}${operator}${/[\s"]/.test(value) ? `"${value.replaceAll('"', "")}"` : value}`;
}

function compileTerm(word: string, alerts: readonly Alert[]): Predicate {
  const matcher = parseFilterMatcher(word);
  if (matcher === undefined) {
    const plain = unquote(word).toLowerCase();
    return (alert) =>
      alert.level.toLowerCase() === plain ||
      (UNACKNOWLEDGED_KEYWORDS.includes(plain) && isUnacknowledged(alert)) ||
      alert.title.toLowerCase().includes(plain) ||
      alert.id.toLowerCase().includes(plain);
  }
  const { name, value, isRegex, isEqual } = matcher;
  const read = (alert: Alert): string =>
    name === "level" ? alert.level : matcherValue(alert, name);
  const isExact = compileMatcher({ ...matcher, isEqual: true });
  if (isRegex || alerts.some((alert) => isExact(read(alert)))) {
    const matches = compileMatcher(matcher);
    return (alert) => matches(read(alert));
  }
  const prefix = name === "level" ? value.toUpperCase() : value;
  return (alert) => read(alert).startsWith(prefix) === isEqual;
}

export interface Suggestion {
  readonly text: string;
  /** The number of alerts that the completed filter would match. */
  readonly count: number;
}

const SUGGESTIONS_MAX = 8;

/** Returns completions for the last term of `before`, and the index where that term starts. */
export function suggestionsFor(
  before: string,
  alerts: readonly Alert[],
): { readonly from: number; readonly suggestions: readonly Suggestion[] } {
  const typed = /\S*$/.exec(before)?.[0] ?? "";
  const from = before.length - typed.length;
  const wanted = typed.replace(":", "=").toLowerCase();
  const counts = new Map<string, number>();
  const isLeft = compileFilter(before.slice(0, from), alerts);
  for (const alert of alerts.filter(isLeft)) {
    const who = alert.acknowledged === null ? [] : ["who"];
    const names = new Set(["topic", ...who, ...Object.keys(alert.tags ?? {})]);
    const words = [...names].map((name) => termFor(name, propertyOf(alert, name)));
    const states = [
      alert.level.toLowerCase(),
      ...(isUnacknowledged(alert) ? [UNACKNOWLEDGED] : []),
    ];
    for (const word of [...states, ...words]) {
      counts.set(word, (counts.get(word) ?? 0) + 1);
    }
  }
  const suggestions = [...counts]
    .filter(([word]) => {
      const plain = word.toLowerCase();
      const value = plain.slice(plain.indexOf("=") + 1);
      return plain !== wanted && (plain.startsWith(wanted) || value.startsWith(wanted));
    })
    .sort(([, a], [, b]) => b - a)
    .slice(0, SUGGESTIONS_MAX)
    .map(([text, count]) => ({ text, count }));
  return { from, suggestions };
}
