/**
 * Computes when a handler notifies of an unacknowledged alert. For people on call, it implements
 * one rule: a firing alert that no available person has acknowledged belongs to whoever is on call
 * now.
 *
 * An escalation runs in *rounds*. A round begins with the alert, and again at each handoff and when
 * an acknowledgement ends. Only notifications of the current round count. Nothing here is stored:
 * the plan follows from the schedule, the acknowledgement and the records of the notification log.
 */

import type { EscalationOrder, EscalationStep, OnCallPosition } from "#alert/escalation-policy.ts";
import type { PassedPerson } from "#alert/handler.ts";
import type { StageAttempt } from "#ownership/contract.ts";
import type { ActiveHandler } from "../handlers/active-handler.ts";
import { CLOCK_SKEW_MS } from "../limits.ts";
import { AT_ONCE, type LogRecord } from "../log/record.ts";
import { isUndelivered, type PlanContext, Round } from "./round.ts";
import { stageIndexOf } from "./stage-ids.ts";

const NEVER = Number.POSITIVE_INFINITY;

/** See `Situation` for the fields. */
export interface Plan {
  readonly isRestarted: boolean;
  readonly escalateAtMs: number;
  /** When a later step or loop pages a person who was already paged in this round. */
  readonly againAtMs: number;
  readonly reassignAtMs: number;
  readonly changesAtMs: number;
  /** When the escalation order can next change. */
  readonly handoffAtMs: number;
}

/** Returns when the record's escalation begins. */
function startOf({ escalation, event }: LogRecord, handler: ActiveHandler, nowMs: number): number {
  const sinceMs = escalation?.isSuspended === true ? nowMs : escalation?.sinceMs;
  if (sinceMs === undefined || event === undefined || handler.escalation === undefined)
    return NEVER;
  return sinceMs === AT_ONCE ? AT_ONCE : sinceMs + handler.escalation.afterMs();
}

export function planOf(context: PlanContext, record: LogRecord, handler: ActiveHandler): Plan {
  const { escalation: policy } = handler;
  const startMs = startOf(record, handler, context.clock.now().ms);
  if (policy?.onCall !== undefined) return onCallPlan(context, record, policy.onCall, startMs);
  const round = new Round(context, record, 0);
  return {
    isRestarted: round.isRestarted,
    escalateAtMs: round.withRetry(startMs, startMs),
    againAtMs: NEVER,
    reassignAtMs: NEVER,
    changesAtMs: NEVER,
    handoffAtMs: NEVER,
  };
}

function onCallPlan(
  context: PlanContext,
  record: LogRecord,
  position: OnCallPosition,
  startMs: number,
): Plan {
  const { acks, clock } = context;
  const { id, topic } = record;
  const nowMs = clock.now().ms;
  const order = position.chain.orderAt(nowMs);
  const { untilMs } = order;
  const round = new Round(context, record, roundStartMs(context, record, position));
  const turns = round.turnsOf(order, startMs);
  // Later stages wait for an unsent turn, so it is due even if the earlier page's turn is gone.
  const unsent = round.wasSent(record) ? turns.filter(({ isSent }) => !isSent) : [];
  const { asked, who = "" } = acks.of(topic, id) ?? {};
  const reassignment = asked && new Round(context, record, unlessFuture(asked.at.ms, nowMs));
  let reassignAtMs = NEVER;
  if (asked !== undefined && reassignment !== undefined && !reassignment.counts(record)) {
    const stages = [{ loop: 0, lanes: [position.chain.reassignedTo(asked.handler, who, nowMs)] }];
    reassignAtMs = reassignment.firstDueMs(
      reassignment.turnsOf({ stages, isCounted: false }, 0),
      0,
    );
  }
  return {
    isRestarted: round.isRestarted,
    escalateAtMs: isAssigneeFirst(context, record, position)
      ? AT_ONCE
      : round.firstDueMs(turns, startMs),
    againAtMs: Math.min(...unsent.map(({ atMs }) => atMs)),
    reassignAtMs,
    changesAtMs: Math.min(untilMs, round.changesAtMs, reassignment?.changesAtMs ?? NEVER),
    handoffAtMs: untilMs,
  };
}

/**
 * Returns what the record notes about its stage if a notification is attempted at `atMs`. One page
 * serves all turns that are due, and a page outside of a turn changes nothing.
 */
export function stageAttempt(
  context: PlanContext,
  record: LogRecord,
  atMs: number,
): StageAttempt | undefined {
  const { id, log, topic } = record;
  const position = log.handler?.escalation?.onCall;
  const nowMs = context.clock.now().ms;
  const order = position?.chain.orderAt(nowMs);
  if (log.handler === undefined || position === undefined || !order?.isCounted) return undefined;
  const round = new Round(context, record, roundStartMs(context, record, position));
  const known = round.attemptOf(record);
  if (context.acks.of(topic, id) !== undefined) return known;
  const turns = round.turnsOf(order, startOf(record, log.handler, nowMs));
  // The first page can be ahead of this member's plan, if it was due on another member.
  const isFirst = !round.wasSent(record) && !isAssigneeFirst(context, record, position);
  const turn = turns.findLast((one) => one.atMs <= atMs) ?? (isFirst ? turns[0] : undefined);
  const knownStage = known === undefined ? -1 : stageIndexOf(order.stages, known.stage);
  const isNew = turn !== undefined && !turn.isSent && turn.stage > knownStage;
  return isNew ? { stage: turn.stageId, atMs } : known;
}

/** Returns the later of the last handoff and the end of the last acknowledgement, or 0. */
export function roundStartMs(
  { acks, clock, records }: PlanContext,
  { id, topic }: LogRecord,
  { chain }: OnCallPosition,
): number {
  const nowMs = clock.now().ms;
  const { sinceMs, steps } = chain.orderAt(nowMs);
  const lapsed = acks.lapsed(topic, id);
  if (lapsed === undefined) return sinceMs;
  const { ack, atMs } = lapsed;
  // The person on call needs no page about an alert that they have just unacknowledged, so the round
  // continues. If it had reached its end, a new one begins, which their own page then confirms.
  if (ack.ended === "given back" && ack.who === steps[0]?.person) {
    const pagedMs = (step: EscalationStep | undefined): readonly number[] =>
      (step?.methods ?? []).flatMap(({ handler }) => {
        const record = records.logOf(topic, handler)?.records.get(id);
        return record?.isNotified ? (record.sent?.atMs ?? []) : [];
      });
    const hadEnded =
      steps.length > 1 && pagedMs(steps.at(-1)).some((ms) => ms >= sinceMs && ms < atMs);
    if (!hadEnded && !pagedMs(steps[0]).some((ms) => ms >= atMs)) return sinceMs;
  }
  // An owner with a slower clock may record its page with a time before the end.
  const endedMs = ack.ended === undefined ? atMs : Math.max(ack.at.ms, atMs - CLOCK_SKEW_MS);
  return Math.max(sinceMs, unlessFuture(endedMs, nowMs));
}

/** Returns the people ahead of the record's contact method who were tried in this round. */
export function passedOver(
  context: PlanContext,
  record: LogRecord,
  position: OnCallPosition,
): readonly PassedPerson[] {
  const { id, log, topic } = record;
  const order = position.chain.orderAt(context.clock.now().ms);
  const round = new Round(context, record, roundStartMs(context, record, position));
  const steps = placeOf(order, log.id, round.attemptOf(record)?.stage)?.ahead ?? [];
  const passed = steps.flatMap(({ isStandby, methods, person }) => {
    const records = methods.map(({ handler }) =>
      context.records.logOf(topic, handler)?.records.get(id),
    );
    const wasReached = records.some((one) => one && round.counts(one) && !one.hasSendFailed);
    const hasFailed = !isStandby && records.some((one) => one && isFailing(context, one));
    return person !== undefined && (wasReached || hasFailed) ? { person, wasReached } : [];
  });
  const byPerson = new Map(passed.map((one) => [one.person, one]));
  const ahead = [...byPerson.values()].filter(({ person }) => person !== position.person);
  // Whoever has acknowledged gets an alert first when it returns, whatever their place.
  return record.escalation?.sinceMs === AT_ONCE && isAssigneeOnDuty(context, record, position)
    ? ahead.filter(({ wasReached }) => wasReached)
    : ahead;
}

function isFailing(context: PlanContext, record: LogRecord): boolean {
  const isRetried = record.knownProgress?.retry !== undefined;
  return isRetried || record.hasSendFailed || isUndelivered(context, record);
}

/** Finds a contact method's first place in the stages, from the one with `stageId` on. */
export function placeOf({ isCounted, stages }: EscalationOrder, handler: string, stageId?: number) {
  const fromStage = isCounted && stageId !== undefined ? stageIndexOf(stages, stageId) : 0;
  const isOwn = ({ methods }: EscalationStep) => methods.some((one) => one.handler === handler);
  const at = stages.findIndex(({ lanes }, i) => i >= fromStage && lanes.flat().some(isOwn));
  const stage = stages[at];
  const lane = stage?.lanes.find((one) => one.some(isOwn));
  if (stage === undefined || lane === undefined) return undefined;
  // Those who are paged at the same time, in another lane or in a step without a wait, are not ahead.
  const waited = stages
    .slice(0, at)
    .findLastIndex(({ lanes, waitMs }) => lanes.length > 0 && waitMs !== 0);
  const earlier = stages.slice(0, waited + 1).flatMap(({ lanes }) => lanes.flat());
  const ahead = [...earlier, ...lane.slice(0, lane.findIndex(isOwn))];
  const { isFallback, loop, step } = stage;
  return {
    ahead,
    isFallback,
    isFirst: lane.findIndex(isOwn) === 0,
    loop,
    rota: lane[0]?.rota,
    step,
  };
}

/** True if a rising level has ended the acknowledgement of the record's person. */
function isAssigneeFirst(context: PlanContext, record: LogRecord, at: OnCallPosition): boolean {
  const { isRestarted = false, isSuspended = false, sinceMs } = record.escalation ?? {};
  const isAtOnce = sinceMs === AT_ONCE && !isSuspended && record.event !== undefined;
  return isAtOnce && isRestarted && isAssigneeOnDuty(context, record, at);
}

/** True if the person is in the escalation, and has acknowledged the alert since the last handoff. */
function isAssigneeOnDuty(
  { acks, clock }: PlanContext,
  { id, log, topic }: LogRecord,
  { chain }: OnCallPosition,
): boolean {
  const { sinceMs, steps } = chain.orderAt(clock.now().ms);
  const isInOrder = steps.some(({ methods }) => methods.some(({ handler }) => handler === log.id));
  return isInOrder && (acks.last(topic, id)?.at.ms ?? 0) >= sinceMs;
}

/** Ignores a time from before the clock was set back, which would delay the round. */
function unlessFuture(atMs: number, nowMs: number): number {
  return atMs > nowMs + CLOCK_SKEW_MS ? 0 : atMs;
}
