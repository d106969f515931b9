/**
 * An incident lasts from an alert's first firing event to its recovery.
 *
 * An alert that fires again within five minutes continues the same incident, so that its
 * acknowledgement still applies. All times are data timestamps, so every member computes the same
 * incident.
 */

import { compareTime, type Time } from "#lib/time.ts";
import type { EventState } from "./event.ts";
import { CRITICAL, type Level, OK } from "./level.ts";
import { INCIDENT_RETURNS_MS } from "./limits.ts";

export interface Incident {
  /** The time of the first event. */
  readonly since: Time;
  /** When the alert last fired again after a recovery. Absent if it never did. */
  readonly back?: Time;
  /** The time of the recovery. Absent while the alert is firing. */
  readonly over?: Time;
}

/**
 * Returns the incident after an event, given the previous state `known`. Returns `undefined` if
 * there is no incident, or if it begins with this event.
 */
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
 * Moves the start of an open incident back to an older event, or returns `undefined` for no change.
 * Members can see slightly different start times, and agree on the earliest.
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
 * Merges a peer's incident with the local one. If they can be the same incident, the earlier start
 * wins. A peer may have none, if it runs an older release or saw only the last event.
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

type Known = Pick<EventState, "duration" | "incident" | "level" | "time">;

function ownIncident(mine: Known | undefined, state: Known): Incident | undefined {
  if (mine === undefined) return undefined;
  const order = compareTimes(mine.time, state.time);
  if (order === 0 && mine.level === state.level) return mine.incident;
  // This member may have missed a recovery after the first event. The duration shows whether the
  // state's firing began soon enough to belong to the same incident anyway.
  const beganMs = state.time.ms - Number(state.duration) / 1e6;
  const isContinued = order < 0 && beganMs - mine.time.ms < INCIDENT_RETURNS_MS;
  return mine.incident !== undefined || isContinued ? incidentAfter(mine, state) : undefined;
}

const compareTimes = (a: Time, b: Time): number => compareTime(a.ms, a.ns, b.ms, b.ns);

export const isLater = (a: Time, b: Time): boolean => compareTimes(a, b) > 0;

/**
 * Estimates the level before the state's last event. Only the distinction between OK and firing is
 * reliable.
 */
export function levelBefore({ incident, level, time }: EventState): Level {
  const changed = level === OK ? incident?.over : (incident?.back ?? incident?.since ?? time);
  if (changed === undefined || compareTime(changed.ms, changed.ns, time.ms, time.ns) !== 0) {
    return level;
  }
  return level === OK ? CRITICAL : OK;
}

/** True if the state's incident had begun by the given time. */
export function hadBegun({ incident, time }: EventState, by: Time): boolean {
  const { since } = incident ?? { since: time };
  return compareTime(since.ms, since.ns, by.ms, by.ns) <= 0;
}
