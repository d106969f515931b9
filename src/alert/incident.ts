/**
 * An incident: what happens to an event ID from its first event that is not OK to its recovery.
 *
 * An alert that comes back within five minutes goes on with the same incident, so that nobody has to take it again. The times are
 * those of the data: all members that know the events find the same incident.
 */

import { compareTime, type Time } from "#lib/time.ts";
import type { EventState } from "./event.ts";
import { CRITICAL, type Level, OK } from "./level.ts";
import { INCIDENT_RETURNS_MS } from "./limits.ts";

export interface Incident {
  /** Time of its first event. */
  readonly since: Time;
  /** Time of the event with which the alert came back last; absent: it did not. */
  readonly back?: Time;
  /** Time of its recovery; absent while it is open. */
  readonly over?: Time;
}

/** The incident of an ID after an event; `known`: its state before. `undefined`: there is none, or it begins with the event. */
export function incidentAfter(
  known: Pick<EventState, "incident" | "level" | "time"> | undefined,
  { level, time }: { readonly level: Level; readonly time: Time },
): Incident | undefined {
  if (known === undefined) return undefined;
  if (known.level !== OK) {
    const { incident = { since: known.time } } = known;
    return level === OK ? { ...incident, over: time } : incident;
  }
  if (level === OK) return known.incident;
  const { over, since = time } = known.incident ?? {};
  const comesBack = over !== undefined && time.ms - over.ms < INCIDENT_RETURNS_MS;
  return comesBack ? { since, back: time } : undefined;
}

/**
 * The incident of an ID that is open, when an older event of it comes; `undefined`: it stays as it is. Members can see an alert begin
 * at slightly different times, and agree on the first one.
 */
export function beganEarlier(
  { incident, level, time }: Pick<EventState, "incident" | "level" | "time">,
  older: { readonly level: Level; readonly time: Time },
): Incident | undefined {
  const { since } = incident ?? { since: time };
  if (level === OK || older.level === OK || incident?.back !== undefined) return undefined;
  const earlierMs = since.ms - older.time.ms;
  const isEarlier = compareTime(older.time.ms, older.time.ns, since.ms, since.ns) < 0;
  return isEarlier && earlierMs < INCIDENT_RETURNS_MS ? { since: older.time } : undefined;
}

/**
 * The incident of a state that another member has, beside what is known here of the ID: the one that began first, where both can be
 * the same. Members of an earlier release know of none, nor does one that saw only the last event.
 */
export function joinedIncident(mine: Known | undefined, state: Known): Incident | undefined {
  const own = ownIncident(mine, state);
  const theirs = state.incident;
  if (own === undefined || theirs === undefined) return theirs ?? own;
  if (Math.abs(own.since.ms - theirs.since.ms) >= INCIDENT_RETURNS_MS) return theirs;
  const order =
    compareTimes(own.since, theirs.since) ||
    compareTimes(theirs.back ?? theirs.since, own.back ?? own.since);
  return order < 0 ? own : theirs;
}

type Known = Pick<EventState, "incident" | "level" | "time">;

function ownIncident(mine: Known | undefined, state: Known): Incident | undefined {
  if (mine === undefined) return undefined;
  const order = compareTimes(mine.time, state.time);
  if (order === 0 && mine.level === state.level) return mine.incident;
  if (mine.incident !== undefined) return incidentAfter(mine, state);
  const isOpen = mine.level !== OK && state.level !== OK;
  const isNear = order < 0 && state.time.ms - mine.time.ms < INCIDENT_RETURNS_MS;
  return isOpen && isNear ? { since: mine.time } : undefined;
}

const compareTimes = (a: Time, b: Time): number => compareTime(a.ms, a.ns, b.ms, b.ns);

export const isLater = (a: Time, b: Time): boolean => compareTimes(a, b) > 0;

/** The level of an ID before its last event, as far as its state tells: was it OK? */
export function levelBefore({ incident, level, time }: EventState): Level {
  const changed = level === OK ? incident?.over : (incident?.back ?? incident?.since ?? time);
  if (changed === undefined || compareTime(changed.ms, changed.ns, time.ms, time.ns) !== 0) {
    return level;
  }
  return level === OK ? CRITICAL : OK;
}

/** Had the incident of a state begun by this time? */
export function hadBegun({ incident, time }: EventState, by: Time): boolean {
  const { since } = incident ?? { since: time };
  return compareTime(since.ms, since.ns, by.ms, by.ns) <= 0;
}
