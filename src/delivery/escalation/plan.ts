/**
 * Computes when a handler notifies of an unacknowledged alert. For a person on call, it collects
 * the pages of the current round (`round.ts`) and of the ongoing incident (`ongoing.ts`), and asks
 * `planPages` about each. The earlier answer wins.
 */

import type { EscalationOrder, OnCallPosition } from "#alert/escalation-policy.ts";
import type { FirstPage, SentPage } from "#ownership/contract.ts";
import type { ActiveHandler } from "../handlers/active-handler.ts";
import { RECONCILE_TICK_MS, UNDELIVERED_RETRY_MS } from "../limits.ts";
import { AT_ONCE, type LogRecord } from "../log/record.ts";
import { ongoingOf } from "./ongoing.ts";
import {
  type EscalationFacts,
  type MethodFacts,
  type PlannedPage,
  type PlannedPages,
  planPages,
} from "./planned-pages.ts";
import {
  isUndelivered,
  type PlanContext,
  pageOf,
  recordsIn,
  roundStartMs,
  unlessFuture,
} from "./round.ts";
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
  /** The person's next unsent page. */
  readonly next?: PlannedPage | undefined;
  /** The stage of the next page, if a group's timers must not delay it. */
  readonly urgentStage?: number | undefined;
  /** Returns what a person's page stores if it is sent at `atMs`. */
  sentPageAt?(atMs: number): SentPage;
}

export function planOf(context: PlanContext, record: LogRecord, handler: ActiveHandler): Plan {
  const position = handler.escalation?.onCall;
  const startMs = startOf(record, handler, context.clock.now().ms);
  if (position !== undefined) return onCallPlan(context, record, position, startMs);
  const isLost = record.isNotified && isUndelivered(context, record);
  return {
    isRestarted: record.escalation?.isRestarted === true || isLost,
    escalateAtMs: isLost && startMs !== NEVER ? retryAtMs(record, startMs) : startMs,
    againAtMs: NEVER,
    reassignAtMs: NEVER,
    changesAtMs: NEVER,
    handoffAtMs: NEVER,
  };
}

/** True if the page is a later step of the escalation. A group's timers must not delay those. */
export function isEscalated(planned: PlannedPage | undefined): boolean {
  return planned?.reason === "unanswered" || planned?.reason === "unreachable";
}

/** Returns when the record's escalation begins. */
function startOf({ escalation, event }: LogRecord, handler: ActiveHandler, nowMs: number): number {
  const sinceMs = escalation?.isSuspended === true ? nowMs : escalation?.sinceMs;
  if (sinceMs === undefined || event === undefined || handler.escalation === undefined)
    return NEVER;
  return sinceMs === AT_ONCE ? AT_ONCE : sinceMs + handler.escalation.afterMs();
}

function onCallPlan(
  context: PlanContext,
  record: LogRecord,
  position: OnCallPosition,
  timerMs: number,
): Plan {
  const order = position.chain.orderAt(context.clock.now().ms);
  const records = recordsIn(context, record, order.steps);
  const roundMs = roundStartMs(context, record, order, records);
  const round = { order, records, roundMs, startMs: Math.max(timerMs, roundMs) };
  const own = progressOf(context, record, round, (one) => pageOf(context, one, roundMs));
  const ongoing = ongoingOf(context, record, round);
  const incident = ongoing
    ? progressOf(context, record, round, (one) => ongoing.pages.get(one))
    : own;
  const next = earliestOf([...own.pages, ...incident.pages].filter(({ isSent }) => !isSent));
  const isAssignee = isAssigneeFirst(context, record, position);
  const hasPage = record.isNotified && own.page !== undefined;
  const reassignment = reassignmentOf(context, record, position);

  // The incident's progress does not shorten a new alert's `after`.
  const joinsAtMs = Math.max(round.startMs, ongoing?.isEnding ? 0 : (next?.atMs ?? NEVER));
  const ownAtMs = firstDueMs(context, record, own);
  // The person has had this step before, so the page can wait for the group's timers.
  const isResent = !hasPage && (own.page !== undefined || ongoing?.isEnding === true);
  const mayJoin = !hasPage && ownAtMs !== NEVER;
  return {
    isRestarted:
      record.escalation?.isRestarted === true ||
      (record.isNotified && (!hasPage || isUndelivered(context, record))),
    escalateAtMs: isAssignee ? AT_ONCE : Math.min(ownAtMs, mayJoin ? joinsAtMs : NEVER),
    againAtMs: hasPage ? (next?.atMs ?? NEVER) : NEVER,
    reassignAtMs: reassignment ? firstDueMs(context, record, reassignment) : NEVER,
    changesAtMs: Math.min(
      order.untilMs,
      own.changesAtMs,
      incident.changesAtMs,
      reassignment?.changesAtMs ?? NEVER,
    ),
    handoffAtMs: order.untilMs,
    next,
    urgentStage: isEscalated(next) && !isResent ? next?.stageId : undefined,
    sentPageAt(atMs) {
      const isOfStep = !isAssignee && context.acks.of(record.topic, record.id) === undefined;
      const shared = pageAfter(incident, order, atMs, isOfStep);
      // A page that only the incident has made due does not advance the alert's own escalation.
      const isAhead = ownAtMs > atMs && joinsAtMs <= atMs;
      const page = pageAfter(own, order, atMs, isOfStep && !isAhead);
      const isSame = shared.firstMs === page.firstMs && shared.stage === page.stage;
      // A handoff follows from the schedule, which an edit can change, and so is not stored.
      const sent = { ...page, roundMs: roundMs > order.sinceMs ? roundMs : 0 };
      return isSame ? sent : { ...sent, ongoing: shared };
    },
  };
}

interface Round {
  readonly order: Pick<EscalationFacts, "isCounted" | "stages">;
  readonly records: readonly LogRecord[];
  readonly roundMs: number;
  readonly startMs: number;
}

/** The planned pages of one contact method, and the furthest one that it has delivered. */
interface Progress extends PlannedPages {
  readonly page: FirstPage | undefined;
}

function progressOf(
  context: PlanContext,
  own: LogRecord,
  round: Round,
  pageAt: (record: LogRecord) => FirstPage | undefined,
): Progress {
  const { order, records, startMs } = round;
  if (startMs === NEVER) return { pages: [], changesAtMs: NEVER, page: pageAt(own) };
  const methods = new Map<string, MethodFacts>();
  for (const record of records)
    methods.set(record.log.id, factsOf(context, record, round, pageAt(record)));
  const { changesAtMs, pages } = planPages({
    stages: order.stages,
    isCounted: order.isCounted,
    startMs,
    methods,
    level: own.latest.level,
    nowMs: context.clock.now().ms,
    deliveryMs: context.deliveryMs,
  });
  return {
    pages: pages.filter(({ handler }) => handler === own.log.id),
    changesAtMs,
    page: pageAt(own),
  };
}

function factsOf(
  context: PlanContext,
  record: LogRecord,
  { order, roundMs }: Round,
  page: FirstPage | undefined,
): MethodFacts {
  const { escalation, isNotified, knownProgress } = record;
  const { leavesAtMs = NEVER, sinceMs = 0 } = escalation?.queued ?? {};
  const retry = knownProgress?.retry;
  const stage = order.isCounted ? page?.stage : undefined;
  const stageIndex = stage === undefined ? undefined : stageIndexOf(order.stages, stage);
  return {
    // An earlier page does not help if the method now fails to send this alert.
    page: page && (isNotified || !retry) ? { firstMs: page.firstMs, stageIndex } : undefined,
    isUndelivered: page !== undefined && isUndelivered(context, record),
    // A refusal in an earlier round says nothing about this one.
    failure: retry && { sinceMs, isRefused: retry.isRefused && sinceMs >= roundMs },
    // A record without a timer sends nothing, and so must not hold the others back.
    leavesAtMs: escalation === undefined ? 0 : leavesAtMs,
  };
}

/** Returns `undefined` unless the alert is reassigned, and the record has yet to deliver that. */
function reassignmentOf(
  context: PlanContext,
  record: LogRecord,
  { chain }: OnCallPosition,
): Progress | undefined {
  const { asked, who = "" } = context.acks.of(record.topic, record.id) ?? {};
  if (asked === undefined) return undefined;
  const nowMs = context.clock.now().ms;
  const roundMs = unlessFuture(asked.at.ms, nowMs);
  const pageAt = (one: LogRecord) => (one.isNotified ? pageOf(context, one, roundMs) : undefined);
  if (pageAt(record) !== undefined && !isUndelivered(context, record)) return undefined;
  const lane = chain.reassignedTo(asked.handler, who, nowMs);
  const order = { stages: [{ loop: 0, lanes: [lane] }], isCounted: false };
  const records = recordsIn(context, record, lane);
  return progressOf(context, record, { order, records, roundMs, startMs: roundMs }, pageAt);
}

/** Returns when the round's first page is due, or the repetition of an undelivered one. */
function firstDueMs(context: PlanContext, record: LogRecord, { page, pages }: Progress): number {
  const atMs = earliestOf(pages)?.atMs ?? NEVER;
  if (atMs === NEVER || page === undefined || !isUndelivered(context, record)) return atMs;
  return retryAtMs(record, Math.min(atMs, page.firstMs));
}

/** An undelivered notification is sent again, with a delay that doubles each time. */
function retryAtMs({ log, sent }: LogRecord, firstMs: number): number {
  const sentAtMs = sent?.atMs ?? 0;
  const delayMs = Math.max(UNDELIVERED_RETRY_MS, firstMs === AT_ONCE ? 0 : sentAtMs - firstMs);
  return sentAtMs + Math.min(delayMs, log.handler?.escalation?.repeatMs ?? NEVER);
}

/** Returns the method's progress after a page at `atMs`. The page covers every stage that is due. */
function pageAfter(
  { page, pages }: Progress,
  { isCounted }: EscalationOrder,
  atMs: number,
  isOfStep: boolean,
): FirstPage {
  const due = isOfStep
    ? pages.findLast((planned) => !planned.isSent && planned.atMs <= atMs)
    : undefined;
  // The first page can be ahead of this plan, for example if it was due on another member.
  const planned = due ?? (isOfStep && page === undefined ? pages[0] : undefined);
  if (planned === undefined) return { firstMs: page?.firstMs ?? atMs, stage: page?.stage };
  // A step waits for the next tick, which must not add up over a long escalation.
  const isOnTime = due?.reason === "unanswered" && atMs - due.atMs < 2 * RECONCILE_TICK_MS;
  return { firstMs: isOnTime ? due.atMs : atMs, stage: isCounted ? planned.stageId : undefined };
}

function earliestOf(pages: readonly PlannedPage[]): PlannedPage | undefined {
  return pages.length === 0 ? undefined : pages.reduce((a, b) => (b.atMs < a.atMs ? b : a));
}

/** True if a rising level has ended the acknowledgement of the record's person. */
function isAssigneeFirst(context: PlanContext, record: LogRecord, at: OnCallPosition): boolean {
  const { isRestarted = false, isSuspended = false, sinceMs } = record.escalation ?? {};
  const isAtOnce = sinceMs === AT_ONCE && !isSuspended && record.event !== undefined;
  return isAtOnce && isRestarted && isAssigneeOnDuty(context, record, at);
}

/** True if the person is in the escalation, and has acknowledged the alert since the last handoff. */
export function isAssigneeOnDuty(
  { acks, clock }: PlanContext,
  { id, log, topic }: LogRecord,
  { chain }: OnCallPosition,
): boolean {
  const { sinceMs, steps } = chain.orderAt(clock.now().ms);
  const isInOrder = steps.some(({ methods }) => methods.some(({ handler }) => handler === log.id));
  return isInOrder && (acks.last(topic, id)?.at.ms ?? 0) >= sinceMs;
}
