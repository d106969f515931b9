/**
 * The filter syntax of the alert list, such as `topic:disk dc=eu critical text`. All terms must
 * match. A value that no alert has exactly is treated as a prefix.
 */

import { isUnacknowledged } from "../../acks/ack-format.ts";
import type { Alert } from "../alert.ts";
import { propertyOf } from "../alert.ts";

/** Matches unacknowledged alerts. */
export const NOBODY = "nobody";

type Predicate = (alert: Alert) => boolean;

export function compileFilter(text: string, alerts: readonly Alert[]): Predicate {
  const tests = splitTerms(text).map((word) => compileTerm(word, alerts));
  return (alert) => tests.every((test) => test(alert));
}

/** Splits a filter into terms. Values with spaces are quoted: `host="a b"`. */
export function splitTerms(text: string): readonly string[] {
  return text.match(/(?:"[^"]*"|[^\s"])+|"/g) ?? [];
}

/** Adds the term to the filter, or removes it if it is already there. */
export function toggleTerm(filter: string, word: string): string {
  const words = splitTerms(filter);
  const next = words.includes(word) ? words.filter((one) => one !== word) : [...words, word];
  return next.join(" ");
}

/** Returns a filter term that matches exactly this value. */
export function termFor(name: string, value: string): string {
  return `${name}=${/[\s"]/.test(value) ? `"${value.replaceAll('"', "")}"` : value}`;
}

function compileTerm(word: string, alerts: readonly Alert[]): Predicate {
  const [, name, how, given] = /^([^\s=!:"]+)(!=|=|:)(.*)$/s.exec(word) ?? [];
  if (name === undefined || given === undefined) {
    const plain = word.replaceAll('"', "").toLowerCase();
    return (alert) =>
      alert.level.toLowerCase() === plain ||
      (plain === NOBODY && isUnacknowledged(alert)) ||
      alert.title.toLowerCase().includes(plain) ||
      alert.id.toLowerCase().includes(plain);
  }
  const value = given.replaceAll('"', "");
  const isWhole = alerts.some((alert) => propertyOf(alert, name) === value);
  const holds = (found: string): boolean => (isWhole ? found === value : found.startsWith(value));
  return (alert) => holds(propertyOf(alert, name)) === (how !== "!=");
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
    const states = [alert.level.toLowerCase(), ...(isUnacknowledged(alert) ? [NOBODY] : [])];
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
