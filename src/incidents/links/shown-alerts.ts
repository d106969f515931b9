/** Finds the alerts that a chat message has shown. Its token names only their group and a time. */

import type { AckClaim } from "#alert/acks/ack-url.ts";
import { isLater } from "#alert/events/incident.ts";
import { MINUTE_MS } from "#lib/time-units.ts";
import { beganAt, type FiringAlert, type OpenView } from "./ack-view.ts";

/** A group's message shows the alerts that its handler has sent, and counts the others of that time. */
export function shownAlerts(claim: AckClaim, { all, own }: OpenView): readonly FiringAlert[] {
  if (claim.tags === undefined) return own;
  const sent = new Set(own);
  const sentMs = own
    .flatMap(({ timeline }) => timeline.handlers)
    .reduce((ms, { at, handler }) => (handler === claim.handler ? Math.max(ms, at.ms) : ms), 0);
  return all.filter((alert) => sent.has(alert) || wasCounted(alert, claim.time.ms, sentMs));
}

/** `sentMs` is the time of the handler's last message, or 0 if a restart has lost the timelines. */
function wasCounted(alert: FiringAlert, tokenMs: number, sentMs: number): boolean {
  const { state, timeline } = alert;
  const began = beganAt(alert);
  // An older warning can have joined the group only when it became critical.
  const { time: joined = began } =
    timeline.changes.find(({ level, time }) => level >= state.level && !isLater(began, time)) ?? {};
  if (joined.ms >= tokenMs) return false;
  // The token's time is rounded up to the minute. Within that minute, the alert's arrival decides.
  if (joined.ms < tokenMs - MINUTE_MS || sentMs === 0) return true;
  const ends = timeline.handlers.filter(({ outcome }) => outcome !== "unwanted");
  // The timeline of an alert that has returned does not show its first arrival.
  if (ends.length === 0 || state.incident?.back !== undefined) return joined.ms <= sentMs;
  return ends.some(({ at }) => at.ms <= sentMs);
}
