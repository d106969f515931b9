/**
 * The filter of the alert list, such as `topic=disk host=~web.* critical text`. All terms must
 * match. The web UI applies it to a list that it has completely, and the server to longer ones.
 */

import { compileMatcher, parseFilterMatcher, splitTerms, unquote } from "./filter-syntax.ts";
import type { LevelName } from "./level.ts";

export const UNACKNOWLEDGED = "unacknowledged";
/** `nobody` is the keyword of earlier releases, and may be in bookmarked URLs. */
const UNACKNOWLEDGED_KEYWORDS = [UNACKNOWLEDGED, "nobody"];

export interface Filterable {
  readonly topic: string;
  readonly id: string;
  readonly level: LevelName;
  readonly message: string;
  readonly tags: Readonly<Record<string, string>> | null;
  readonly acknowledged: { readonly user: string } | null;
}

type Test = (alert: Filterable) => boolean;
type RegexCompiler = Parameters<typeof compileMatcher>[1];

/** Returns the value that a filter term such as `dc=eu` is compared with. */
export function propertyOf(alert: Filterable, name: string): string {
  const { topic, id, level, tags, acknowledged } = alert;
  if (name === "topic") return topic;
  if (name === "id") return id;
  if (name === "level") return level.toLowerCase();
  if (tags !== null && Object.hasOwn(tags, name)) return tags[name] ?? "";
  return name === "who" ? (acknowledged?.user ?? "") : "";
}

export function matcherValue(alert: Filterable, name: string): string {
  if (!name.startsWith("tag:")) return propertyOf(alert, name);
  const key = name.slice("tag:".length);
  return alert.tags !== null && Object.hasOwn(alert.tags, key) ? (alert.tags[key] ?? "") : "";
}

/** A value that no alert has exactly is treated as a prefix, so `observe` all alerts first. */
export class AlertFilter {
  readonly #tests: readonly Test[];
  /** The tests for the exact values that no alert has had so far. */
  readonly #unseen = new Set<Test>();

  constructor(text: string, compileRegex?: RegexCompiler) {
    this.#tests = splitTerms(text).map((term) => this.#compile(term, compileRegex));
  }

  observe(alert: Filterable): void {
    for (const isExact of this.#unseen) if (isExact(alert)) this.#unseen.delete(isExact);
  }

  matches(alert: Filterable): boolean {
    return this.#tests.every((test) => test(alert));
  }

  #compile(term: string, compileRegex: RegexCompiler): Test {
    const matcher = parseFilterMatcher(term);
    if (matcher === undefined) return textTest(unquote(term).toLowerCase());
    const { name, value, isRegex, isEqual } = matcher;
    const read = (alert: Filterable): string =>
      name === "level" ? alert.level : matcherValue(alert, name);
    const matches = compileMatcher(matcher, compileRegex);
    if (isRegex) return (alert) => matches(read(alert));
    const isExact: Test = (alert) => matches(read(alert)) === isEqual;
    const prefix = name === "level" ? value.toUpperCase() : value;
    this.#unseen.add(isExact);
    return (alert) =>
      this.#unseen.has(isExact) ? read(alert).startsWith(prefix) === isEqual : matches(read(alert));
  }
}

function textTest(text: string): Test {
  const isKeyword = UNACKNOWLEDGED_KEYWORDS.includes(text);
  return ({ id, level, message, acknowledged }) =>
    level.toLowerCase() === text ||
    (isKeyword && level !== "OK" && acknowledged === null) ||
    message.toLowerCase().includes(text) ||
    id.toLowerCase().includes(text);
}
