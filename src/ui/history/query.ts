/** The part of the history that is looked at: a time, and words as on *Alerts*. */

import { tickString } from "#lib/formats/tick-text.ts";
import { DAY_MS, HOUR_MS } from "#lib/time-units.ts";
import { wordsOf } from "../alerts/filter/filter.ts";
import { part } from "../api/api.ts";

export interface Span {
  /** As it stands in the address. */
  readonly name: string;
  readonly title: string;
  readonly from: (now: number) => number;
  /** Absent: until now. */
  readonly to?: (now: number) => number;
}

/** A night ends and begins at these hours of the viewer. */
const [MORNING, EVENING] = [9, 18];

const daysBack = (name: string, title: string): Span => ({
  name,
  title,
  from: (now: number) => now - Number(name) * DAY_MS,
});

/** The end of the last night, or of the one that it is. */
function morning(now: number): Date {
  const at = new Date(now);
  if (at.getHours() >= EVENING) at.setDate(at.getDate() + 1);
  at.setHours(MORNING, 0, 0, 0);
  return at;
}

const WEEK = daysBack("7", "week");

export const SPANS: readonly Span[] = [
  {
    name: "night",
    title: "last night",
    from(now) {
      const at = morning(now);
      at.setDate(at.getDate() - 1);
      return at.setHours(EVENING);
    },
    to: (now) => Math.min(now, morning(now).getTime()),
  },
  daysBack("1", "day"),
  WEEK,
  daysBack("30", "month"),
];

/** The span of an address: one with a name, or from one time to another. */
export function spanOf(query: URLSearchParams): Span {
  const [from, to] = ["from", "to"].map((name) => Date.parse(query.get(name) ?? ""));
  if (from !== undefined && !Number.isNaN(from)) {
    const end = to === undefined || Number.isNaN(to) || to <= from ? {} : { to: () => to };
    return { name: "other", title: "other", from: () => from, ...end };
  }
  return SPANS.find(({ name }) => name === query.get("days")) ?? WEEK;
}

const STEPS = [
  ["1m", 1 / 60],
  ["5m", 1 / 12],
  ["10m", 1 / 6],
  ["30m", 1 / 2],
  ["1h", 1],
  ["4h", 4],
  ["12h", 12],
  ["1d", 24],
] as const;
/** Bars of a chart. */
const BARS_MAX = 200;

/** Query parameters that the list of changes and their summary share. */
export function asked(span: Span, filter: string, now: number): string {
  const from = span.from(now);
  const to = span.to?.(now);
  const iso = (at: number): string => new Date(at).toISOString();
  const until = to === undefined ? "" : `&until=${iso(to)}`;
  return `since=${iso(from)}${until}${wordsAsked(filter)}`;
}

/** The step in which alerts are counted. */
export function stepOf(span: Span, now: number): string {
  const hours = ((span.to?.(now) ?? now) - span.from(now)) / HOUR_MS;
  return STEPS.find(([, length]) => hours / length <= BARS_MAX)?.[0] ?? "7d";
}

const LEVELS: ReadonlySet<string> = new Set(["ok", "info", "warning", "critical"]);

/** `topic:disk host=db1 critical text`, as the API takes it. */
function wordsAsked(filter: string): string {
  const conditions: string[] = [];
  const found = wordsOf(filter).map((word) => {
    const [, name, how, given = ""] = /^([^\s=!:"]+)(!=|=|:)(.*)$/s.exec(word) ?? [];
    const value = given.replaceAll('"', "");
    const plain = word.replaceAll('"', "");
    if (name === undefined) {
      if (plain === "") return "";
      return LEVELS.has(plain.toLowerCase()) ? `&level=${plain}` : `&text=${part(plain)}`;
    }
    // Still being typed.
    if (value === "") return "";
    if (how !== "!=" && (name === "topic" || name === "id")) return `&${name}=${part(value)}`;
    if (how !== "!=" && name === "level") return `&level=${part(value)}`;
    conditions.push(`"${name}" ${how === "!=" ? "!=" : "=="} ${tickString(value)}`);
    return "";
  });
  const match = conditions.length === 0 ? "" : `&match=${part(conditions.join(" AND "))}`;
  return found.join("") + match;
}
