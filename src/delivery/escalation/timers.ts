/**
 * The timers of handlers with `after` or `repeat`, and of people on call.
 *
 * People on call are notified one after the other, each with time to respond. That also holds when
 * all of them are overdue, for example after a silence or when no server was running.
 */

import type { Acknowledgement } from "#alert/acks/acknowledgement.ts";
import type { EscalationPolicy } from "#alert/escalation-policy.ts";
import type { AlertEvent } from "#alert/event.ts";
import { isLater } from "#alert/incident.ts";
import { OK } from "#alert/level.ts";
import { CLOCK_JUMP_MS, DATA_DELAY_MAX_MS } from "#alert/limits.ts";
import type { Time } from "#lib/time.ts";
import type { ActiveHandler } from "../active-handler.ts";
import type { DeliveryContext } from "../context.ts";
import { AT_ONCE, type LogRecord } from "../log/record.ts";

const NEVER = Number.POSITIVE_INFINITY;

/** False for a person who is not on call for this alert. */
export function isEverDue(
  context: DeliveryContext,
  event: AlertEvent,
  policy: EscalationPolicy,
): boolean {
  return policy.afterMs(beganMs(context, event, context.clock.now().ms)) !== NEVER;
}

/** The delay counts from the start of the incident, as far as the data shows it. */
export function startEscalation(
  context: DeliveryContext,
  record: LogRecord,
  event: AlertEvent,
): void {
  const since = incidentStart(context, event);
  const passedMs = Math.max(0, event.time.ms - lineStart(context, record, event, since).ms);
  const { sent } = record;
  record.escalation = {
    sinceMs: context.clock.now().ms - passedMs,
    lateMs: 0,
    // The receiver missed the recovery of an earlier incident.
    isRestarted: sent !== undefined && sent.level !== OK && isLater(since, sent.time),
    isBegun: false,
    isSuspended: false,
  };
}

/** Restarts escalations when a worse level ends an acknowledgement. `first` has no delay. */
export function restartEscalations(
  { clock, records }: DeliveryContext,
  event: AlertEvent,
  first: string | undefined,
): void {
  for (const log of records.of(event.topic)) {
    const record = log.records.get(event.id);
    if (record?.escalation === undefined || record.hasSent(event.level, event.time)) continue;
    const sinceMs = log.id === first ? AT_ONCE : clock.now().ms;
    Object.assign(record.escalation, { sinceMs, lateMs: 0, isRestarted: true, isBegun: false });
    records.save(record, "now");
  }
}

/** When the first notification is due, by the wall clock. */
export function escalateAtMs(context: DeliveryContext, record: LogRecord): number {
  const { escalation, event, log } = record;
  const policy = log.handler?.escalation;
  if (escalation === undefined || event === undefined || policy === undefined) return NEVER;
  if (escalation.sinceMs === AT_ONCE) return AT_ONCE;
  const sinceMs = escalation.isSuspended ? context.clock.now().ms : escalation.sinceMs;
  return sinceMs + escalation.lateMs + policy.afterMs(beganMs(context, event, sinceMs));
}

/** The timers of people on call start when the silence ends, unless one of them was notified. */
export function followSilence(context: DeliveryContext, record: LogRecord): void {
  const { clock, records, silences } = context;
  const { escalation, event } = record;
  if (escalation === undefined || event === undefined || escalation.sinceMs === AT_ONCE) return;
  if (silences.covering(event, clock.now()) !== undefined) {
    escalation.isSuspended ||= !lineOf(context, record).some((other) => other.isNotified);
  } else if (escalation.isSuspended) {
    escalation.isSuspended = false;
    escalation.sinceMs = clock.now().ms;
    records.save(record, "soon");
  }
}

/** True if an earlier person in the escalation is also overdue, and must be notified first. */
export function isBehindOthers(context: DeliveryContext, record: LogRecord): boolean {
  if (record.log.handler?.escalation?.onCall === undefined) return false;
  const dueMs = escalateAtMs(context, record);
  if (context.clock.now().ms - dueMs < CLOCK_JUMP_MS) return false;
  return waitingIn(context, record).some(
    (other) =>
      other.log.handler?.escalation?.onCall?.isFirstMethod === true &&
      other.escalation?.isBegun === false &&
      other.event?.level === record.event?.level &&
      escalateAtMs(context, other) < dueMs,
  );
}

/**
 * Records the first attempt to notify a person. If it is late, the next people are delayed by the
 * same amount, so that this person has time to respond. Returns the records whose timers moved.
 */
export function noteAttempt(context: DeliveryContext, record: LogRecord): readonly LogRecord[] {
  const { escalation, log } = record;
  const position = log.handler?.escalation?.onCall;
  if (escalation === undefined || position === undefined || escalation.isBegun) return [];
  escalation.isBegun = true;
  const dueMs = escalateAtMs(context, record);
  const lateMs = Math.round(context.clock.now().ms - dueMs);
  // With `isUnsure`, an earlier process has made the first attempt.
  const isFirst = position.isFirstMethod && !record.isNotified && !record.isUnsure;
  if (!isFirst || dueMs === AT_ONCE || lateMs < CLOCK_JUMP_MS) return [];
  const behind = waitingIn(context, record).filter(
    (other) => other !== record && escalateAtMs(context, other) >= dueMs,
  );
  for (const other of behind) {
    if (other.escalation !== undefined) other.escalation.lateMs += lateMs;
    context.records.save(other, "soon");
  }
  return behind;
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
  if (sent !== undefined) record.sent = { ...sent, atMs: Math.min(nowMs, sent.atMs - backMs) };
  if (refresh !== undefined) record.refresh = { ...refresh, atMs: refresh.atMs - backMs };
  return true;
}

function incidentStart({ topics }: DeliveryContext, { topic, id, time }: AlertEvent): Time {
  return topics.event(topic, id)?.incident?.since ?? time;
}

/**
 * Returns the start of the incident. It uses the data timestamp, which is the same on all members,
 * unless that is too far from `countedMs`.
 */
function beganMs(context: DeliveryContext, event: AlertEvent, countedMs: number): number {
  const { ms } = incidentStart(context, event);
  return Math.abs(ms - countedMs) < DATA_DELAY_MAX_MS ? ms : countedMs;
}

/**
 * Returns the time from which the delay counts. For people on call, that is the first event of the
 * incident that was sent to one of them. Otherwise an alert that only matches after a long time
 * would page the whole rota at once.
 */
function lineStart(
  context: DeliveryContext,
  record: LogRecord,
  event: AlertEvent,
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

/** The alert's records for all people of the same on-call handler. */
function lineOf({ registry }: DeliveryContext, { id, log }: LogRecord): readonly LogRecord[] {
  const line = log.handler?.escalation?.onCall?.id;
  return registry
    .of(log.topic)
    .flatMap((other) =>
      other.escalation?.onCall?.id === line ? (other.log.records.get(id) ?? []) : [],
    );
}

function waitingIn(context: DeliveryContext, record: LogRecord): readonly LogRecord[] {
  return lineOf(context, record).filter((other) => other.escalation && !other.isNotified);
}
