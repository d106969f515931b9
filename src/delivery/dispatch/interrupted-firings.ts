/**
 * Rule 5 of `docs/late-data.md` for an alert that fired punctually, and whose delay ran out while the
 * server was stalled or stopped. Its notification then waits a few seconds for news from other
 * members. A recovery that arrives first must not cancel it, if the data has outlasted the delay.
 */

import { type EventState, eventOf, firingSince, type RaisedEvent } from "#alert/events/event.ts";
import { OK } from "#alert/level.ts";
import { PROCESS_PAUSE_MS } from "#alert/limits.ts";
import { STAMPS_PER_MS } from "#lib/hybrid-clock.ts";
import { due } from "../decision/due.ts";
import { causedMs, type LateFiring } from "../decision/late-data/late-firings.ts";
import { RecordSituation } from "../decision/situation.ts";
import { lineOf } from "../escalation/timers.ts";
import type { LogRecord } from "../log/record.ts";
import type { FullContext } from "../reconcile/context.ts";
import type { GroupTarget } from "../routes/planned-alerts.ts";

const isFromData = ({ caughtUpFor, fieldTypes, recoverable }: RaisedEvent): boolean =>
  fieldTypes !== undefined && recoverable && caughtUpFor === undefined;

/** True if the event was raised well after its point. Delays between members do not count. */
export function isFromLateData({ clock }: FullContext, event: RaisedEvent): boolean {
  if (!isFromData(event)) return false;
  const raisedMs = event.raisedAt === undefined ? clock.now().ms : event.raisedAt / STAMPS_PER_MS;
  return raisedMs - causedMs(event) > PROCESS_PAUSE_MS;
}

/**
 * When the cluster raised the event. The data's time is not used, because the data may be repeated or
 * inexact. On a single server the result is infinite, so nothing counts as interrupted: it sends
 * digests and the groups of routes without waiting for other members.
 */
export const knownSinceMs = ({ raisedAt = Infinity }: Pick<EventState, "raisedAt">): number =>
  raisedAt / STAMPS_PER_MS;

export function unseenFiring(event: RaisedEvent, fromMs: number, end: RaisedEvent): LateFiring {
  const unseen = { period: { fromMs, toMs: causedMs(end) }, seenMs: 0 };
  return { event, receivedMs: fromMs, own: unseen, whole: unseen };
}

/** Returns the firing that `end` ends, if the record's handler should have sent it by now. */
export function interruptedFirings(
  context: FullContext,
  record: LogRecord,
  end: RaisedEvent,
): readonly LateFiring[] {
  const { event, log, pending } = record;
  const { handler } = log;
  if (event?.kind !== "raised" || event.caughtUpFor || end.level >= event.level) return [];
  if (handler === undefined || pending === "deferred" || !isFromData(end)) return [];
  // Nothing was interrupted if a request has begun, or if the rota has got the alert or its recovery.
  if (record.isSending || record.knownProgress?.retry !== undefined) return [];
  const line = [record, ...lineOf(context, record)];
  if (line.some((one) => one.isNotified || one.hasSent(OK, event.time))) return [];
  if (!handler.escalation) {
    const { intervalMs = 0 } = handler.checked?.group ?? {};
    const isDue = isFromLateData(context, end) && causedMs(end) - knownSinceMs(event) > intervalMs;
    return isDue ? [unseenFiring(event, knownSinceMs(event), end)] : [];
  }
  if (!isFromLateData(context, end) && !isAwaitingPeers(record)) return [];
  // The recovery has just ended the acknowledgement, so `due` would not see it.
  if (context.acks.ofIncident(end.topic, end.id) !== undefined) return [];
  if (pending !== "no" || due(new RecordSituation(context, record, handler)).action !== "send")
    return [];
  return [unseenFiring(event, firingSince(context.topics.event(end.topic, end.id) ?? end).ms, end)];
}

/** Keeps the firing state `before` in each route group that should have sent it before `end` came. */
export function keepInterrupted(context: FullContext, before: EventState, end: RaisedEvent): void {
  const { routeGroups } = context.routing.turns ?? {};
  const fromMs = knownSinceMs(before);
  const isDue = ({ group, record: { coveredMs, entry, failure } }: GroupTarget): boolean =>
    failure === undefined &&
    coveredMs < fromMs &&
    entry.sentMs + group.route.groupIntervalMs < end.time.ms;
  const event = eventOf(end.topic, before);
  routeGroups?.keepFiring(event, unseenFiring(event, fromMs, end), isDue);
}

/** True if the reconciler has found a notification due, and has not asked for a turn yet. */
function isAwaitingPeers({ knownProgress }: LogRecord): boolean {
  return knownProgress?.decision?.action === "send" && knownProgress.idleRounds === 0;
}
