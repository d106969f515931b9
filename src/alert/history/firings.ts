/** Splits the history into firings: the events of one alert from OK to OK. */

import { hash52 } from "#lib/hash.ts";
import { compareTime } from "#lib/time.ts";
import { isLater } from "../incident.ts";
import type { Firing, IncidentGroup, IncidentGroupOf } from "../incident-groups.ts";
import { OK } from "../level.ts";
import { INCIDENT_RETURNS_MS } from "../limits.ts";
import { contactOf } from "../receiver-name.ts";
import type { Action } from "./action.ts";
import { type HistoryEvent, outcomeOf } from "./entry.ts";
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

export const alertKey = ({ topic, id }: { readonly topic: string; readonly id: string }): string =>
  JSON.stringify([topic, id]);

/** `events` are newest first. The firings of each alert are oldest first. */
export function firingsOf(
  events: readonly HistoryEvent[],
  groupOf: IncidentGroupOf,
  actions: readonly Action[] = [],
): readonly AlertFiring[] {
  const all: HistoryEvent[][] = [];
  const open = new Map<string, HistoryEvent[]>();
  for (const event of events.toReversed()) {
    // An event that a script has inhibited changed nothing.
    if (event.ends.some(({ stage, handler }) => stage === "inhibit" && handler === "")) continue;
    const key = alertKey(event);
    const known = open.get(key);
    known?.push(event);
    if (event.level === OK) open.delete(key);
    else if (known === undefined) {
      const begun = [event];
      all.push(begun);
      open.set(key, begun);
    }
  }
  const takeActions = actionTaker(actions);
  return withFlapsJoined(all)
    .toReversed()
    .map((own) => {
      const worst = own.reduce((a, b) => (b.level > a.level ? b : a));
      const [first = worst, last = worst] = [own[0], own.at(-1)];
      const { id, topic } = worst;
      const taken = takeActions(first);
      const isOver = last.level === OK;
      const group = (isOver ? recordedGroup(taken) : undefined) ?? groupOf(topic, worst);
      const beganMs = first.dataTime.ms;
      const firing = { topic, id, worst, events: own, actions: taken, group, beganMs };
      return isOver ? { ...firing, overMs: last.dataTime.ms } : firing;
    })
    .reverse();
}

/**
 * Joins the firings that were one to the people who were paged: the alert returned before they were
 * notified of its recovery, and its return did not page them again.
 */
function withFlapsJoined(all: readonly HistoryEvent[][]): readonly HistoryEvent[][] {
  const notified = (
    events: readonly HistoryEvent[],
    untilMs = Number.POSITIVE_INFINITY,
  ): readonly string[] =>
    events.flatMap(({ ends }) =>
      ends.flatMap((end) =>
        outcomeOf(end) === "told" && contactOf(end.handler) && end.atMs < untilMs
          ? end.handler
          : [],
      ),
    );
  const latest = new Map<string, { events: HistoryEvent[]; paged: string | undefined }>();
  return all.filter((events) => {
    const [first] = events;
    if (first === undefined) return false;
    const before = latest.get(alertKey(first));
    const recovery = before?.events.at(-1);
    const paged = notified(events.filter(({ level }) => level !== OK));
    const isFlap =
      before?.paged !== undefined &&
      recovery !== undefined &&
      first.dataTime.ms - recovery.dataTime.ms < INCIDENT_RETURNS_MS &&
      notified([recovery]).length === 0 &&
      // A later page has another cause, such as a higher level or an expired acknowledgement.
      !notified([first], first.atMs + INCIDENT_RETURNS_MS).includes(before.paged);
    if (isFlap) before.events.push(...events);
    else latest.set(alertKey(first), { events, paged: paged[0] });
    return !isFlap;
  });
}

/**
 * Returns a function that takes the actions of the firing that begins with an event. Call it for
 * the newest firing of an alert first.
 */
function actionTaker(all: readonly Action[]): (first: HistoryEvent) => readonly Action[] {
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
