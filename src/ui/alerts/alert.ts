/** An event as the pages show it: when it began and ended, its level at each time, and whether anybody was notified. */

import type { Health, LevelName, ListedEvent, Told } from "../api/answers.ts";
import { durationMs } from "../components/format.ts";
import type { Run } from "../components/level-timeline.tsx";

export interface Alert extends Omit<ListedEvent, "handlers"> {
  readonly key: string;
  /** Never empty. */
  readonly title: string;
  readonly beganMs: number;
  /** The time at which the alert recovered; infinite while it has not. */
  readonly endedMs: number;
  readonly runs: readonly Run[];
  readonly handlers: readonly Told[];
  /** The server has evaluated it, and no handler was there to notify anybody. */
  readonly hasNobody: boolean;
}

const RANKS: Readonly<Record<LevelName, number>> = { OK: 0, INFO: 1, WARNING: 2, CRITICAL: 3 };

export const rankOf = ({ level }: { readonly level: LevelName }): number => RANKS[level];

export function alertOf(event: ListedEvent): Alert {
  const { topic, id, message, time, duration, level } = event;
  const lastMs = Date.parse(time);
  const beganMs = lastMs - durationMs(duration);
  const endedMs = level === "OK" ? lastMs : Number.POSITIVE_INFINITY;
  const title = message.trim() === "" ? id : message;
  const key = JSON.stringify([topic, id]);
  return {
    ...event,
    key,
    title,
    beganMs,
    endedMs,
    runs: runsOf(event, beganMs, endedMs),
    handlers: event.handlers ?? [],
    hasNobody: event.handlers?.length === 0,
  };
}

/** The same alert, when more is known of its changes. */
export function withChanges(alert: Alert, changes: Alert["changes"]): Alert {
  return { ...alert, changes, runs: runsOf({ ...alert, changes }, alert.beganMs, alert.endedMs) };
}

/** Levels as far as the server remembers its changes; before that, from the beginning on, the earliest that is known. */
function runsOf(
  { changes, level }: Pick<ListedEvent, "changes" | "level">,
  beganMs: number,
  endedMs: number,
): Run[] {
  const steps = changes.map(({ time, level: to }) => ({ at: Date.parse(time), level: to }));
  const first = steps[0];
  if (first === undefined) return level === "OK" ? [] : [{ level, from: beganMs, to: endedMs }];
  // A recovery alone does not say what it recovered from.
  if (first.at > beganMs && first.level !== "OK")
    steps.unshift({ at: beganMs, level: first.level });
  return steps
    .map((step, i) => ({ level: step.level, from: step.at, to: steps[i + 1]?.at ?? endedMs }))
    .filter((run) => run.level !== "OK");
}

/** The topic of alerts about alerting itself. */
export const OWN_TOPIC = "kapacitor";

/** Topics of handlers in scripts are named after their task: `main:cpu:alert2`. */
export function shortTopic(topic: string): string {
  return /^main:(.+):[a-z]+\d+$/i.exec(topic)?.[1] ?? topic;
}

/** The part of an alert that a word such as `dc=eu` is about. */
export function partOf({ topic, id, level, tags, acknowledged }: Alert, name: string): string {
  if (name === "topic") return topic;
  if (name === "id") return id;
  if (name === "level") return level.toLowerCase();
  if (tags !== null && Object.hasOwn(tags, name)) return tags[name] ?? "";
  return name === "who" ? (acknowledged?.user ?? "") : "";
}

/** A handler has notified somebody, or another member sends the notification. */
export function isHeard({ handlers }: Alert): boolean {
  return handlers.some(({ outcome }) => outcome === "told" || outcome === "elsewhere");
}

/** Critical alerts that nobody was notified of: no handler was there, and there is none, or one that came later. */
export function unheard(
  open: readonly Alert[],
  handlers: readonly { readonly topic: string }[],
): { readonly alone: readonly Alert[]; readonly early: readonly Alert[] } {
  const heard = new Set(handlers.map(({ topic }) => topic));
  const all = open.filter(({ level, hasNobody }) => level === "CRITICAL" && hasNobody);
  return {
    alone: all.filter(({ topic }) => !heard.has(topic)),
    early: all.filter(({ topic }) => heard.has(topic)),
  };
}

/** A handler that cannot notify, in all topics that have one of this name. */
export interface Fault extends Health {
  readonly topics: readonly string[];
}

export function faultsOf(health: readonly Health[]): readonly Fault[] {
  const bad = health.filter((one) => one.health === "failing" || one.health === "broken");
  const alike = Map.groupBy(bad, ({ handler, health: how }) => JSON.stringify([handler, how]));
  return [...alike.values()].flatMap((all) => {
    const [first] = all;
    return first === undefined ? [] : [{ ...first, topics: all.map(({ topic }) => topic) }];
  });
}

/** Faults that have a line of their own; more are counted. */
export const FAULTS_SHOWN = 3;

/** Alerts about alerting itself, without those about handlers that such a line names already. */
export function withoutFaults(own: readonly Alert[], health: readonly Health[]): readonly Alert[] {
  const named = faultsOf(health)
    .slice(0, FAULTS_SHOWN)
    .flatMap(({ handler, topics }) => topics.map((topic) => `handler:${topic}:${handler}`));
  return own.filter(({ id }) => !named.includes(id));
}

/** Several alerts that are shown in one row. */
export interface Fold {
  readonly key: string;
  /** The newest of them. */
  readonly first: Alert;
  readonly all: readonly Alert[];
}

/** So many of one topic and level are one row, until somebody wants to see them all. */
const FOLDED_MIN = 6;

/** Rows in their order: the worst first, then the largest, then the newest. */
export function foldAlike(alerts: readonly Alert[], open: ReadonlySet<string>): readonly Fold[] {
  const alike = Map.groupBy(alerts, ({ topic, level }) => JSON.stringify([topic, level]));
  const folds = [...alike].flatMap(([key, all]): Fold[] => {
    const [first] = all;
    if (first === undefined) return [];
    const isFolded = all.length >= FOLDED_MIN && !open.has(key);
    return isFolded
      ? [{ key, first, all }]
      : all.map((one) => ({ key: one.key, first: one, all: [one] }));
  });
  return folds.sort(
    (a, b) =>
      rankOf(b.first) - rankOf(a.first) ||
      b.all.length - a.all.length ||
      b.first.beganMs - a.first.beganMs,
  );
}

/** Tags by which it makes sense to group: few values, many alerts. */
export function groupKeys(alerts: readonly Alert[], most: number): readonly string[] {
  const counts = new Map<string, number>();
  for (const { tags } of alerts) {
    for (const key of Object.keys(tags ?? {})) counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  const common = [...counts].sort(([a, n], [b, m]) => m - n || (a < b ? -1 : 1));
  return common.slice(0, most).map(([key]) => key);
}
