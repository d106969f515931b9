/** Combines past alerts into the incidents that the history and the on-call report count. */

import { HOUR_MS } from "#lib/time-units.ts";
import type { AlertSource } from "./alert-view.ts";
import type { Labels } from "./group-notification.ts";

/** A route group, or the alerts of one rule in one topic. */
export interface IncidentGroup {
  readonly key: string;
  readonly labels: Labels;
}

export type IncidentGroupOf = (topic: string, alert: AlertSource) => IncidentGroup;

/** One alert, from OK to OK. */
export interface Firing {
  readonly group: IncidentGroup;
  readonly beganMs: number;
  /** Absent while the alert is firing. */
  readonly overMs?: number;
  /** The notifications to people, oldest first, if they are known. */
  readonly notices?: readonly { readonly atMs: number }[];
}

/** Without this limit, one alert that fires for a week would absorb every outage of its group. */
const JOIN_WITHIN_MS = HOUR_MS;

/**
 * An alert joins its group's incident if that is still firing, and its latest alert began or first
 * paged within `joinWithinMs` of this one. Incidents and their alerts are sorted oldest first.
 */
export function splitIntoIncidents<T extends Firing>(
  alerts: readonly T[],
  joinWithinMs = JOIN_WITHIN_MS,
): readonly (readonly [T, ...T[]])[] {
  const incidents: [T, ...T[]][] = [];
  const latest = new Map<string, { alerts: [T, ...T[]]; last: T; overMs: number }>();
  for (const alert of alerts.toSorted((a, b) => a.beganMs - b.beganMs)) {
    const { group, beganMs, overMs = Number.POSITIVE_INFINITY } = alert;
    const open = latest.get(group.key);
    if (open !== undefined && beganMs < open.overMs && apartMs(open.last, alert) < joinWithinMs) {
      open.alerts.push(alert);
      open.last = alert;
      open.overMs = Math.max(open.overMs, overMs);
    } else {
      const started: [T] = [alert];
      incidents.push(started);
      latest.set(group.key, { alerts: started, last: alert, overMs });
    }
  }
  return incidents;
}

/** Alerts that began hours apart page together if their data is late, or when a silence ends. */
function apartMs(earlier: Firing, later: Firing): number {
  const [a, b] = [earlier.notices?.[0], later.notices?.[0]];
  const began = later.beganMs - earlier.beganMs;
  return a && b ? Math.min(began, Math.abs(b.atMs - a.atMs)) : began;
}
