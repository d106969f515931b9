/** Converts the time range and filter of the History page to an API query. */

import { tickString } from "#lib/formats/tick-text.ts";
import { DAY_MS, HOUR_MS } from "#lib/time-units.ts";
import { splitTerms } from "../alerts/filter/filter.ts";
import { encodePart } from "../api/api.ts";

export interface Span {
  /** The value of the `days` parameter. */
  readonly name: string;
  readonly title: string;
  readonly from: (now: number) => number;
  /** Defaults to now. */
  readonly to?: (now: number) => number;
}

/** The local hours at which "last night" ends and starts. */
const [MORNING, EVENING] = [9, 18];

const daysBack = (name: string, title: string): Span => ({
  name,
  title,
  from: (now: number) => now - Number(name) * DAY_MS,
});

/** Returns the end of the current night, or in the daytime of the previous one. */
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

/** Returns the preset or custom time range in the URL. */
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
/** The maximum number of bars in the chart. */
const BARS_MAX = 200;

/** Builds the query string that the event list and the summary share. */
export function buildQuery(span: Span, filter: string, now: number): string {
  const from = span.from(now);
  const to = span.to?.(now);
  const iso = (at: number): string => new Date(at).toISOString();
  const until = to === undefined ? "" : `&until=${iso(to)}`;
  return `since=${iso(from)}${until}${filterParams(filter)}`;
}

/** Returns the bucket size of the chart. */
export function stepOf(span: Span, now: number): string {
  const hours = ((span.to?.(now) ?? now) - span.from(now)) / HOUR_MS;
  return STEPS.find(([, length]) => hours / length <= BARS_MAX)?.[0] ?? "7d";
}

const LEVELS: ReadonlySet<string> = new Set(["ok", "info", "warning", "critical"]);

/** Translates a filter such as `topic:disk host=db1 critical text` to query parameters. */
function filterParams(filter: string): string {
  const conditions: string[] = [];
  const found = splitTerms(filter).map((word) => {
    const [, name, how, given = ""] = /^([^\s=!:"]+)(!=|=|:)(.*)$/s.exec(word) ?? [];
    const value = given.replaceAll('"', "");
    const plain = word.replaceAll('"', "");
    if (name === undefined) {
      if (plain === "") return "";
      return LEVELS.has(plain.toLowerCase()) ? `&level=${plain}` : `&text=${encodePart(plain)}`;
    }
    // Ignore an incomplete term.
    if (value === "") return "";
    if (how !== "!=" && (name === "topic" || name === "id")) return `&${name}=${encodePart(value)}`;
    if (how !== "!=" && name === "level") return `&level=${encodePart(value)}`;
    conditions.push(`"${name}" ${how === "!=" ? "!=" : "=="} ${tickString(value)}`);
    return "";
  });
  const match = conditions.length === 0 ? "" : `&match=${encodePart(conditions.join(" AND "))}`;
  return found.join("") + match;
}
