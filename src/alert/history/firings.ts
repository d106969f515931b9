/** Splits the history into firings: the events of one alert from OK to OK. */

import { hash52 } from "#lib/hash.ts";
import { compareTime } from "#lib/time.ts";
import { isLater } from "../events/incident.ts";
import { OK } from "../level.ts";
import { INCIDENT_RETURNS_MS } from "../limits.ts";
import { type Action, recipientOf } from "./action.ts";
import type { HistoryEvent } from "./entry.ts";
import { isAttempt, type RecordEntry, recordOf } from "./firing-record.ts";
import type { Firing, IncidentGroup, IncidentGroupOf } from "./incident-groups.ts";
import type { Mark } from "./mark.ts";

export interface AlertFiring extends Firing {
  readonly topic: string;
  readonly id: string;
  /** The first event with the highest level, which decides the group. */
  readonly worst: HistoryEvent;
  /** Oldest first, including the recovery. */
  readonly events: readonly HistoryEvent[];
  readonly actions: readonly Action[];
}

/** The lines of one alert from OK to OK. */
interface Stretch {
  readonly events: [HistoryEvent, ...HistoryEvent[]];
  readonly actions: Action[];
}

export const alertKey = ({ topic, id }: { readonly topic: string; readonly id: string }): string =>
  JSON.stringify([topic, id]);

/**
 * Returns the events oldest first. A member that has missed a recovery records the alert's return
 * as a repeat, so the level before an event that follows a recovery is corrected.
 */
export function oldestFirst(newestFirst: readonly HistoryEvent[]): readonly HistoryEvent[] {
  const recovered = new Set<string>();
  return newestFirst.toReversed().map((event) => {
    const key = alertKey(event);
    if (event.level === OK) recovered.add(key);
    else if (recovered.delete(key) && event.previousLevel !== OK)
      return { ...event, previousLevel: OK };
    return event;
  });
}

/** `events` are newest first. The firings of each alert are oldest first. */
export function firingsOf(
  events: readonly HistoryEvent[],
  groupOf: IncidentGroupOf,
  actions: readonly Action[] = [],
): readonly AlertFiring[] {
  const all: Stretch["events"][] = [];
  const open = new Map<string, HistoryEvent[]>();
  for (const event of oldestFirst(events)) {
    // An event that a script has inhibited changed nothing.
    if (event.ends.some(({ stage, handler }) => stage === "inhibit" && handler === "")) continue;
    const key = alertKey(event);
    const known = open.get(key);
    known?.push(event);
    if (event.level === OK) open.delete(key);
    else if (known === undefined) {
      const begun: [HistoryEvent] = [event];
      all.push(begun);
      open.set(key, begun);
    }
  }
  const takeActions = actionTaker(actions);
  const recorded = all
    .toReversed()
    .map((own) => ({ events: own, actions: takeActions(own[0]) }))
    .reverse();
  return withFlapsJoined(recorded).map((own) => {
    const worst = own.events.reduce((a, b) => (b.level > a.level ? b : a));
    const [first, last = worst] = [own.events[0], own.events.at(-1)];
    const { id, topic } = worst;
    const isOver = last.level === OK;
    const group = (isOver ? recordedGroup(own.actions) : undefined) ?? groupOf(topic, worst);
    const record = recordOf(own);
    const pagedMs = pagesIn(record).find(isAttempt)?.atMs;
    const handledMs = record.find(
      ({ verb }) => verb === "acknowledged" || verb === "silenced",
    )?.atMs;
    const firing = {
      ...own,
      topic,
      id,
      worst,
      group,
      beganMs: first.dataTime.ms,
      pagedMs,
      handledMs,
    };
    return isOver ? { ...firing, overMs: last.dataTime.ms } : firing;
  });
}

/** Returns what was sent to people or has failed to reach them, including recoveries. */
function pagesIn(record: readonly RecordEntry[]): readonly RecordEntry[] {
  return record.filter(
    ({ details, verb }) => verb !== "reassigned" && recipientOf(details) !== undefined,
  );
}

/**
 * Joins the firings that were one to the people who were paged: the alert returned before any of
 * them got its recovery.
 */
function withFlapsJoined(all: readonly Stretch[]): readonly Stretch[] {
  // By alert, while the people who were paged believe that it is firing.
  const unresolved = new Map<string, Stretch>();
  return all.filter((firing) => {
    const [first] = firing.events;
    const key = alertKey(first);
    const before = unresolved.get(key);
    const overMs = before?.events.at(-1)?.dataTime.ms ?? Number.NEGATIVE_INFINITY;
    const isFlap = before !== undefined && first.dataTime.ms - overMs < INCIDENT_RETURNS_MS;
    if (isFlap) {
      before.events.push(...firing.events);
      before.actions.push(...firing.actions);
    } else unresolved.delete(key);
    const sent = pagesIn(recordOf(firing)).filter(({ verb }) => verb === "paged");
    if (sent.some(({ level }) => level === OK)) unresolved.delete(key);
    else if (sent.length > 0 && !isFlap) unresolved.set(key, firing);
    return !isFlap;
  });
}

/**
 * Returns a function that takes the actions of the firing that begins with an event. Call it for
 * the newest firing of an alert first.
 */
function actionTaker(all: readonly Action[]): (first: HistoryEvent) => Action[] {
  const byAlert = Map.groupBy(all, alertKey);
  for (const own of byAlert.values())
    own.sort(({ time: a }, { time: b }) => compareTime(a.ms, a.ns, b.ms, b.ns));
  return (first) => {
    const left = byAlert.get(alertKey(first)) ?? [];
    const before = left.findLastIndex(({ time }) => isLater(first.time, time));
    return left.splice(before + 1).sort((a, b) => a.atMs - b.atMs);
  };
}

/** A resolved alert stays in the group of its most severe page, even if the routes change. */
function recordedGroup(actions: readonly Action[]): IncidentGroup | undefined {
  const grouped = actions.filter(({ details }) => details.group !== undefined);
  return grouped.toSorted((a, b) => b.level - a.level)[0]?.details.group;
}

/** Names an alert in a note. Alert IDs can be far longer than a mark may be. */
export const alertDigest = (alert: Pick<Span, "topic" | "id">): number => hash52(alertKey(alert));

type Span = Pick<AlertFiring, "topic" | "id" | "beganMs" | "overMs">;

/** Returns a function that finds the notes about a firing, oldest first. */
export function noteFinder(marks: readonly Mark[]): (firing: Span) => readonly Mark[] {
  const byAlert = Map.groupBy(marks.toReversed(), ({ about }) => about?.alert);
  return ({ beganMs, overMs = Number.POSITIVE_INFINITY, ...alert }) =>
    byAlert
      .get(alertDigest(alert))
      ?.filter(({ about }) => about && beganMs <= about.atMs && about.atMs <= overMs) ?? [];
}
