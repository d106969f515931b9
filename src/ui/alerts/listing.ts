/**
 * Filters, groups and sorts the rows of the alert list, and freezes their order while the user
 * interacts with it.
 */

import type { LevelName } from "../api/answers.ts";
import { many } from "../components/format.ts";
import { visible } from "../components/name.tsx";
import { type Alert, type Fold, foldAlike, partOf, rankOf } from "./alert.ts";
import { filterOf } from "./filter/filter.ts";
import type { Alerts } from "./load-alerts.ts";

export interface Group {
  /** Undefined if the list is not grouped. */
  readonly name: string | undefined;
  readonly alerts: readonly Alert[];
  readonly folds: readonly Fold[];
}

export interface Listing {
  readonly groups: readonly Group[];
  readonly silenced: readonly Alert[];
  readonly recovered: readonly Alert[];
}

export interface Wanted {
  readonly filter: string;
  /** The tag to group by. Empty for no grouping. */
  readonly by: string;
  /** The keys of folded rows that the user has expanded. */
  readonly unfolded: ReadonlySet<string>;
}

type Parts = Pick<Alerts, "open" | "silenced" | "recovered">;

export function allOf({ open, silenced, recovered }: Parts): readonly Alert[] {
  return [...open, ...silenced, ...recovered];
}

export function listingOf(alerts: Parts, { filter, by, unfolded }: Wanted): Listing {
  const isWanted = filterOf(filter, allOf(alerts));
  return {
    groups: groupsOf(alerts.open.filter(isWanted), by, unfolded),
    silenced: alerts.silenced.filter(isWanted),
    recovered: alerts.recovered.filter(isWanted),
  };
}

function groupsOf(
  shown: readonly Alert[],
  by: string,
  unfolded: ReadonlySet<string>,
): readonly Group[] {
  if (by === "") return [{ name: undefined, alerts: shown, folds: foldAlike(shown, unfolded) }];
  const groups = [...Map.groupBy(shown, (alert) => partOf(alert, by))];
  // When grouping by assignee, unacknowledged alerts come first.
  const calls = (name: string): number => (by === "who" && name === "" ? 1 : 0);
  const worst = (alerts: readonly Alert[]): number => Math.max(...alerts.map(rankOf));
  return groups
    .sort(([n, a], [m, b]) => calls(m) - calls(n) || worst(b) - worst(a) || b.length - a.length)
    .map(([name, alerts]) => ({ name, alerts, folds: foldAlike(alerts, unfolded) }));
}

export interface Held {
  readonly listing: Listing;
  /** The number of firing alerts that are not shown yet. */
  readonly news: number;
}

/** Updates the alerts in the rows of `before` without adding, removing or moving a row. */
export function held(before: Listing, now: Listing, alerts: Parts): Held {
  const known = new Map(allOf(alerts).map((alert) => [alert.key, alert]));
  const renewed = (all: readonly Alert[]): readonly Alert[] =>
    all.map((alert) => known.get(alert.key) ?? alert);
  const groups = before.groups.map((group) => ({
    ...group,
    alerts: renewed(group.alerts),
    folds: group.folds.map((fold) => {
      const all = renewed(fold.all);
      return { ...fold, all, first: all[0] ?? fold.first };
    }),
  }));
  const rows = new Set(groups.flatMap((group) => group.alerts.map(({ key }) => key)));
  const open = now.groups.flatMap((group) => group.alerts);
  return {
    listing: { groups, silenced: before.silenced, recovered: before.recovered },
    news: open.filter(({ key }) => !rows.has(key)).length,
  };
}

const COUNTED = [
  ["CRITICAL", "critical", "critical"],
  ["WARNING", "warning", "warnings"],
  ["INFO", "info", "info"],
] as const satisfies readonly (readonly [LevelName, string, string])[];

/** Counts alerts by level, most severe first. Levels without alerts are omitted. */
export function tallyOf(alerts: readonly Alert[]) {
  return COUNTED.map(([level, one, more]) => {
    const count = alerts.filter((alert) => alert.level === level).length;
    return { level, count, name: count === 1 ? one : more };
  }).filter(({ count }) => count > 0);
}

/**
 * Returns the keys of alerts that are new or changed level since the last poll, if there was one.
 */
export function freshSince(
  before: ReadonlyMap<string, LevelName> | undefined,
  open: readonly Alert[],
): ReadonlySet<string> {
  const isFresh = ({ key, level }: Alert): boolean =>
    before !== undefined && before.get(key) !== level;
  return new Set(open.filter(isFresh).map(({ key }) => key));
}

/** Screen readers announce up to this many alerts individually, and otherwise only the count. */
const READ_MAX = 3;

/** Formats the screen reader announcement for new alerts. */
export function freshWords(open: readonly Alert[], fresh: ReadonlySet<string>): string {
  const news = fresh.size === 0 ? [] : open.filter(({ key }) => fresh.has(key));
  if (news.length > READ_MAX) return `${many(news.length, "alert")} came or changed.`;
  return news.map(({ level, title }) => `${level.toLowerCase()}: ${visible(title)}.`).join(" ");
}

export const levelsOf = (open: readonly Alert[]): ReadonlyMap<string, LevelName> =>
  new Map(open.map(({ key, level }) => [key, level]));
