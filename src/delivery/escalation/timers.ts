/**
 * Starts and adjusts the timers of handlers with `after` or `repeat`, and of people on call.
 * `plan.ts` computes from them when a notification is due.
 */

import type { Acknowledgement } from "#alert/acks/acknowledgement.ts";
import type { OriginalEvent, OwnedEvent } from "#alert/event.ts";
import { isLater } from "#alert/incident.ts";
import { OK } from "#alert/level.ts";
import { CLOCK_JUMP_MS } from "#alert/limits.ts";
import type { Time } from "#lib/time.ts";
import type { DeliveryContext } from "../context.ts";
import type { ActiveHandler } from "../handlers/active-handler.ts";
import { AT_ONCE, type LogRecord } from "../log/record.ts";
import { headStartMs } from "./head-start.ts";
import { roundStartMs, stageAttempt } from "./plan.ts";

/**
 * The delay counts from the start of the incident, as far as the data shows it. `receivedMs` is when
 * the handler got the event.
 */
export function startEscalation(
  context: DeliveryContext,
  record: LogRecord,
  event: OriginalEvent,
  receivedMs: number = context.clock.now().ms,
): void {
  const since = incidentStart(context, event);
  // Old points that are written again do not continue the incident that they once were part of.
  const isRewritten = event.isOverdue && isLater(event.time, event.dataTime ?? event.time);
  const startMs = isRewritten ? event.time.ms : lineStart(context, record, event, since).ms;
  const passedMs = event.caughtUpFor
    ? headStartMs(context, record.log.handler, event)
    : Math.max(0, event.time.ms - startMs);
  const { sent } = record;
  const began = event.expiry?.isAfterHold ? event.time : since;
  const sinceMs = Math.min(receivedMs - passedMs, runningSinceMs(context, record, began));
  const isSentInIncident = sent !== undefined && !isLater(began, sent.time);
  record.escalation = {
    sinceMs,
    // The receiver missed the recovery of an earlier incident.
    isRestarted: sent !== undefined && sent.level !== OK && !isSentInIncident,
    // A flapping alert does not give the same person more time to respond.
    begunMs: isSentInIncident && sent.level === OK ? sinceMs : undefined,
    attempt: isSentInIncident && sent.level === OK ? sent.attempt : undefined,
    isSuspended: false,
  };
}

/**
 * Returns when the other timers of the record's on-call handler began in this incident, or Infinity.
 * Whoever an edit adds joins that escalation, so the waits that have passed do not begin again.
 */
function runningSinceMs(context: DeliveryContext, record: LogRecord, began: Time): number {
  let earliestMs = Number.POSITIVE_INFINITY;
  // A timer that is restarted must not follow those that are about to be restarted too.
  if (record.escalation !== undefined) return earliestMs;
  for (const { escalation, event } of lineOf(context, record)) {
    if (escalation === undefined || escalation.sinceMs === AT_ONCE) continue;
    if (event !== undefined && !isLater(began, event.time))
      earliestMs = Math.min(earliestMs, escalation.sinceMs);
  }
  return earliestMs;
}

/** Restarts escalations when a rising level ends an acknowledgement. `first` has no delay. */
export function restartEscalations(
  { clock, records }: DeliveryContext,
  event: OwnedEvent,
  first: string | undefined,
): void {
  for (const log of records.of(event.topic)) {
    const record = log.records.get(event.id);
    if (record?.escalation === undefined || record.hasSent(event.level, event.time)) continue;
    const sinceMs = log.id === first ? AT_ONCE : clock.now().ms;
    Object.assign(record.escalation, {
      sinceMs,
      isRestarted: true,
      begunMs: undefined,
      attempt: undefined,
    });
    records.save(record, "now");
  }
}

export function followSilence(context: DeliveryContext, record: LogRecord): void {
  const { clock, records, silences } = context;
  if (record.escalation === undefined || record.event === undefined) return;
  const now = clock.now();
  const isSilenced = silences.covering(record.event, now) !== undefined;
  if (suspendWhileSilenced(record, isSilenced, () => lineOf(context, record), now.ms))
    records.save(record, "soon");
}

/**
 * The timers of people on call start when the silence ends, unless one of them was notified. Returns
 * true if this one has just started.
 */
export function suspendWhileSilenced(
  { escalation }: LogRecord,
  isSilenced: boolean,
  line: () => readonly LogRecord[],
  nowMs: number,
): boolean {
  if (escalation === undefined || escalation.sinceMs === AT_ONCE) return false;
  if (isSilenced) escalation.isSuspended ||= !line().some((other) => other.isNotified);
  if (isSilenced || !escalation.isSuspended) return false;
  escalation.isSuspended = false;
  escalation.sinceMs = nowMs;
  return true;
}

/** Records the first attempt of a round or stage to notify a person, which starts their time to respond. */
export function noteAttempt(context: DeliveryContext, record: LogRecord): void {
  const { escalation, log, sent } = record;
  const position = log.handler?.escalation?.onCall;
  if (escalation === undefined || position === undefined) return;
  escalation.attempt = stageAttempt(context, record, context.clock.now().ms);
  const roundMs = roundStartMs(context, record, position);
  if ((escalation.begunMs ?? -1) >= roundMs) return;
  // This may be a reminder, if another member or an older release made the first attempt.
  const isSent = sent !== undefined && record.isNotified && sent.atMs >= roundMs;
  escalation.begunMs = isSent ? sent.atMs : context.clock.now().ms;
  context.records.save(record, "soon");
}

/** True if the assignee was sent the recovery, and the alert has fired again since. */
export function isBackForAssignee(
  context: DeliveryContext,
  { id, log, sent, topic }: LogRecord,
  { seen, via, who }: Acknowledgement,
): boolean {
  const { back, since } = context.topics.event(topic, id)?.incident ?? {};
  if (back === undefined || since === undefined || sent?.level !== OK) return false;
  if (isLater(since, sent.time) || !isLater(back, seen)) return false;
  if (via !== undefined) return via === log.id;
  // If no handler is known to reach the assignee, any handler might, so all of them send.
  const reaches = (handler: ActiveHandler | undefined): boolean =>
    handler?.escalation?.onCall?.person === who;
  return reaches(log.handler) || !context.registry.of(topic).some(reaches);
}

/** Keeps timers running when the wall clock is set back, also while no server was running. */
export function followClock(record: LogRecord, nowMs: number, backMs: number): boolean {
  const { escalation, refresh, sent } = record;
  const latestMs = Math.max(escalation?.sinceMs ?? 0, sent?.atMs ?? 0);
  if (backMs === 0 && latestMs <= nowMs + CLOCK_JUMP_MS) return false;
  if (escalation !== undefined && escalation.sinceMs !== AT_ONCE) {
    escalation.sinceMs = Math.min(nowMs, escalation.sinceMs - backMs);
  }
  if (escalation?.begunMs !== undefined) {
    escalation.begunMs = Math.min(nowMs, escalation.begunMs - backMs);
  }
  const moved = <T extends { readonly atMs: number }>(one: T): T => ({
    ...one,
    atMs: Math.min(nowMs, one.atMs - backMs),
  });
  if (escalation?.attempt !== undefined) escalation.attempt = moved(escalation.attempt);
  if (sent !== undefined)
    record.sent = { ...moved(sent), ...(sent.attempt && { attempt: moved(sent.attempt) }) };
  if (refresh !== undefined) record.refresh = { ...refresh, atMs: refresh.atMs - backMs };
  return true;
}

function incidentStart({ topics }: DeliveryContext, { topic, id, time }: OriginalEvent): Time {
  return topics.event(topic, id)?.incident?.since ?? time;
}

/**
 * Returns the time from which the delay counts. For people on call, that is the first event of the
 * incident that was sent to one of them. Otherwise an alert that only matches after a long time
 * would page the whole rota at once.
 */
function lineStart(
  context: DeliveryContext,
  record: LogRecord,
  event: OriginalEvent,
  since: Time,
): Time {
  if (record.log.handler?.escalation?.onCall === undefined) return since;
  let began = event.time;
  for (const { sent } of lineOf(context, record)) {
    if (sent === undefined || isLater(since, sent.time)) continue;
    // This person was already notified in this incident, before the alert recovered and refired.
    if (sent.level === OK) return since;
    if (isLater(began, sent.time)) began = sent.time;
  }
  return began;
}

/** The alert's records for all people of the same on-call handler. Empty for other handlers. */
export function lineOf(
  { registry }: DeliveryContext,
  { id, log }: LogRecord,
): readonly LogRecord[] {
  const line = log.handler?.escalation?.onCall?.id;
  if (line === undefined) return [];
  return registry
    .of(log.topic)
    .flatMap((other) =>
      other.escalation?.onCall?.id === line ? (other.log.records.get(id) ?? []) : [],
    );
}
