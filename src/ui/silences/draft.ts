/** Builds the matchers, duration and CLI command of a new silence. */

import type { Matcher } from "#api/silences.ts";
import { shellWord } from "#lib/formats/shell-word.ts";
import { HOUR_MS } from "#lib/time-units.ts";
import { matcherValue } from "#matchers/alert-filter.ts";
import { formatMatcher } from "#matchers/syntax.ts";
import { type Alert, type Fold, shortTopic } from "../alerts/alert.ts";

export interface Length {
  readonly name: string;
  /** Returns the end of a silence that starts at `now`. */
  readonly end: (now: number) => number;
  /** The duration for the API and the CLI. Absent if the silence ends at a fixed time. */
  readonly duration?: string;
}

function nextMorning(now: number): number {
  const at = new Date(now);
  at.setHours(8, 0, 0, 0);
  if (at.getTime() <= now) at.setDate(at.getDate() + 1);
  return at.getTime();
}

/** Returns next Monday at 09:00. */
function nextMonday(now: number): number {
  const at = new Date(now);
  at.setHours(9, 0, 0, 0);
  at.setDate(at.getDate() + ((8 - at.getDay()) % 7));
  if (at.getTime() <= now) at.setDate(at.getDate() + 7);
  return at.getTime();
}

/** A custom end time. */
export const endingAt = (end: number): Length => ({ name: "", end: () => end });

export const LENGTHS: readonly [Length, Length, ...Length[]] = [
  { name: "30 min", duration: "30m", end: (now) => now + HOUR_MS / 2 },
  { name: "2 h", duration: "2h", end: (now) => now + 2 * HOUR_MS },
  { name: "until 08:00", end: nextMorning },
  { name: "1 day", duration: "1d", end: (now) => now + 24 * HOUR_MS },
  { name: "until Mon 09:00", end: nextMonday },
];

/** Returns the matcher names that apply to an alert. */
export function matcherNames({ tags }: Alert): readonly string[] {
  return ["topic", "id", ...Object.keys(tags ?? {}).map((key) => `tag:${key}`), "level"];
}

/**
 * Proposes the labels of a row's group. Returns `undefined` if only IDs tell its alerts from others,
 * because silences match tags, and the rule name of a script's alert is not a tag.
 */
export function groupMatchers({ first, all, size }: Fold): ReadonlySet<string> | undefined {
  const names = Object.keys(first.incident.labels);
  const tags = names.filter((name) => all.every((one) => one.tags?.[name] !== undefined));
  const topic = all.every((one) => one.topic === first.topic) ? ["topic"] : [];
  const isInlineTopic = topic.length > 0 && shortTopic(first.topic) !== first.topic;
  const isExact = isInlineTopic || (names.length > 0 && tags.length === names.length);
  // The IDs on other pages are unknown.
  if (!isExact && size === all.length) return undefined;
  return new Set([...topic, ...tags.map((name) => `tag:${name}`)]);
}

/** Proposes the matchers for one alert. */
export function defaultMatchers(alert: Alert): ReadonlySet<string> {
  const tags = Object.keys(alert.tags ?? {});
  const host = tags.includes("host") ? "host" : tags.length === 1 ? tags[0] : undefined;
  if (host === undefined) return new Set(["topic", "id"]);
  return new Set([
    "topic",
    `tag:${host}`,
    ...(tags.includes("alertname") ? ["tag:alertname"] : []),
  ]);
}

export function matchersOf(alert: Alert, chosen: ReadonlySet<string>): readonly Matcher[] {
  return matcherNames(alert)
    .filter((name) => chosen.has(name))
    .map((name) => ({
      name,
      value: name === "level" ? alert.level : matcherValue(alert, name),
      isRegex: false,
      isEqual: true,
    }));
}

/** Whether a silence built from the chosen properties of `alert` would also match `other`. */
export function covers(alert: Alert, chosen: ReadonlySet<string>, other: Alert): boolean {
  if (chosen.size === 0) return false;
  return [...chosen].every((name) => matcherValue(other, name) === matcherValue(alert, name));
}

export interface SilenceFields {
  readonly length: Length;
  readonly author: string;
  readonly comment: string;
  /** The start time. Undefined to start now. */
  readonly starts: number | undefined;
}

/** Returns the CLI command that creates the silence. */
export function silenceCommand(
  matchers: readonly Matcher[],
  words: SilenceFields,
  now: number,
): string {
  const { length, author, comment, starts } = words;
  const iso = (at: number): string => new Date(at).toISOString().replace(/\.\d+/, "");
  const end =
    length.duration === undefined ? ["-until", iso(length.end(now))] : ["-for", length.duration];
  const flags = [
    ...(starts === undefined ? [] : ["-from", iso(starts)]),
    ...end,
    ...(author === "" ? [] : ["-user", author]),
    ...(comment === "" ? [] : ["-comment", comment]),
  ];
  const all = ["kapacitor", "silence", "add", ...flags, ...matchers.map(formatMatcher)];
  return all.map(shellWord).join(" ");
}
