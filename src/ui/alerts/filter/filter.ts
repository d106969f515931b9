/**
 * The filter syntax of the alert list, such as `topic:disk dc=eu critical text`. All terms must
 * match. A value that no alert has exactly is treated as a prefix.
 */

import { isUntaken } from "../../acks/holder.ts";
import type { Alert } from "../alert.ts";
import { partOf } from "../alert.ts";

/** Matches unacknowledged alerts. */
export const NOBODY = "nobody";

type Test = (alert: Alert) => boolean;

export function filterOf(text: string, alerts: readonly Alert[]): Test {
  const tests = wordsOf(text).map((word) => testOf(word, alerts));
  return (alert) => tests.every((test) => test(alert));
}

/** Splits a filter into terms. Values with spaces are quoted: `host="a b"`. */
export function wordsOf(text: string): readonly string[] {
  return text.match(/(?:"[^"]*"|[^\s"])+|"/g) ?? [];
}

/** Adds the term to the filter, or removes it if it is already there. */
export function toggled(filter: string, word: string): string {
  const words = wordsOf(filter);
  const next = words.includes(word) ? words.filter((one) => one !== word) : [...words, word];
  return next.join(" ");
}

/** Returns a filter term that matches exactly this value. */
export function wordFor(name: string, value: string): string {
  return `${name}=${/[\s"]/.test(value) ? `"${value.replaceAll('"', "")}"` : value}`;
}

function testOf(word: string, alerts: readonly Alert[]): Test {
  const [, name, how, given] = /^([^\s=!:"]+)(!=|=|:)(.*)$/s.exec(word) ?? [];
  if (name === undefined || given === undefined) {
    const plain = word.replaceAll('"', "").toLowerCase();
    return (alert) =>
      alert.level.toLowerCase() === plain ||
      (plain === NOBODY && isUntaken(alert)) ||
      alert.title.toLowerCase().includes(plain) ||
      alert.id.toLowerCase().includes(plain);
  }
  const value = given.replaceAll('"', "");
  const isWhole = alerts.some((alert) => partOf(alert, name) === value);
  const holds = (found: string): boolean => (isWhole ? found === value : found.startsWith(value));
  return (alert) => holds(partOf(alert, name)) === (how !== "!=");
}

export interface Offer {
  readonly text: string;
  /** The number of alerts that the completed filter would match. */
  readonly count: number;
}

const OFFERS_MAX = 8;

/** Returns completions for the last term of `before`, and the index where that term starts. */
export function offersFor(
  before: string,
  alerts: readonly Alert[],
): { readonly from: number; readonly offers: readonly Offer[] } {
  const typed = /\S*$/.exec(before)?.[0] ?? "";
  const from = before.length - typed.length;
  const wanted = typed.replace(":", "=").toLowerCase();
  const counts = new Map<string, number>();
  const isLeft = filterOf(before.slice(0, from), alerts);
  for (const alert of alerts.filter(isLeft)) {
    const who = alert.acknowledged === null ? [] : ["who"];
    const names = new Set(["topic", ...who, ...Object.keys(alert.tags ?? {})]);
    const words = [...names].map((name) => wordFor(name, partOf(alert, name)));
    const states = [alert.level.toLowerCase(), ...(isUntaken(alert) ? [NOBODY] : [])];
    for (const word of [...states, ...words]) {
      counts.set(word, (counts.get(word) ?? 0) + 1);
    }
  }
  const offers = [...counts]
    .filter(([word]) => {
      const plain = word.toLowerCase();
      const value = plain.slice(plain.indexOf("=") + 1);
      return plain !== wanted && (plain.startsWith(wanted) || value.startsWith(wanted));
    })
    .sort(([, a], [, b]) => b - a)
    .slice(0, OFFERS_MAX)
    .map(([text, count]) => ({ text, count }));
  return { from, offers };
}
