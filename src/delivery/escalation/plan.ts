/**
 * Computes when a handler notifies of an unacknowledged alert. For people on call, it implements
 * one rule: a firing alert that no available person has acknowledged belongs to whoever is on call
 * now.
 *
 * An escalation runs in *rounds*. A round begins with the alert, and again at each handoff and when
 * an acknowledgement ends. Only notifications of the current round count. Nothing here is stored:
 * the plan follows from the schedule, the acknowledgement and the records of the notification log.
 */

import type { EscalationStep, OnCallPosition, StepMethod } from "#alert/escalation-policy.ts";
import type { PassedPerson } from "#alert/handler.ts";
import { OK } from "#alert/level.ts";
import { CLOCK_JUMP_MS } from "#alert/limits.ts";
import type { DeliveryContext } from "../context.ts";
import type { ActiveHandler } from "../handlers/active-handler.ts";
import { CLOCK_SKEW_MS, CONTACT_FAILING_MS, UNDELIVERED_RETRY_MS } from "../limits.ts";
import { AT_ONCE, type LogRecord } from "../log/record.ts";

const NEVER = Number.POSITIVE_INFINITY;

/** The part of `DeliveryContext` that a plan reads. A forecast has its own clock and records. */
export interface PlanContext extends Pick<DeliveryContext, "failures"> {
  readonly acks: Pick<DeliveryContext["acks"], "of" | "last" | "lapsed">;
  readonly clock: Pick<DeliveryContext["clock"], "now">;
  readonly records: {
    logOf(
      topic: string,
      handler: string,
    ): { readonly records: Pick<Map<string, LogRecord>, "get"> } | undefined;
  };
}

/** See `Situation` for the fields. */
export interface Plan {
  readonly isRestarted: boolean;
  readonly escalateAtMs: number;
  readonly reassignAtMs: number;
  readonly changesAtMs: number;
  /** When the escalation order can next change. */
  readonly handoffAtMs: number;
}

export function planOf(context: PlanContext, record: LogRecord, handler: ActiveHandler): Plan {
  const { escalation, event } = record;
  const { escalation: policy } = handler;
  const nowMs = context.clock.now().ms;
  const sinceMs = escalation?.isSuspended === true ? nowMs : escalation?.sinceMs;
  const isRunning = sinceMs !== undefined && event !== undefined && policy !== undefined;
  const startMs = !isRunning ? NEVER : sinceMs === AT_ONCE ? AT_ONCE : sinceMs + policy.afterMs();
  if (policy?.onCall !== undefined) return onCallPlan(context, record, policy.onCall, startMs);
  const round = new Round(context, record, 0);
  return {
    isRestarted: round.isRestarted,
    escalateAtMs: round.withRetry(startMs, startMs),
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
  const { escalation, id, topic } = record;
  const nowMs = clock.now().ms;
  const { steps, untilMs } = position.chain.orderAt(nowMs);
  const round = new Round(context, record, roundStartMs(context, record, position));
  const isAssigneeFirst =
    startMs === AT_ONCE &&
    escalation?.isRestarted === true &&
    isAssigneeOnDuty(context, record, position);
  const escalateAtMs = isAssigneeFirst ? AT_ONCE : round.dueAtMs(steps, startMs);
  const { asked, who = "" } = acks.of(topic, id) ?? {};
  const reassignment = asked && new Round(context, record, unlessFuture(asked.at.ms, nowMs));
  const reassignAtMs =
    asked === undefined || reassignment === undefined || reassignment.counts(record)
      ? NEVER
      : reassignment.dueAtMs(position.chain.reassignedTo(asked.handler, who, nowMs), 0);
  return {
    isRestarted: round.isRestarted,
    escalateAtMs,
    reassignAtMs,
    changesAtMs: Math.min(untilMs, round.changesAtMs, reassignment?.changesAtMs ?? NEVER),
    handoffAtMs: untilMs,
  };
}

/** Returns the later of the last handoff and the end of the last acknowledgement, or 0. */
export function roundStartMs(
  { acks, clock }: PlanContext,
  { id, topic }: LogRecord,
  { chain }: OnCallPosition,
): number {
  const nowMs = clock.now().ms;
  const { sinceMs, steps } = chain.orderAt(nowMs);
  const lapsed = acks.lapsed(topic, id);
  if (lapsed === undefined) return sinceMs;
  const { ack, atMs } = lapsed;
  // The person on call needs no page about an alert that they have just unacknowledged.
  if (ack.ended === "given back" && ack.who === steps[0]?.person) return sinceMs;
  // An owner with a slower clock may record its page with a time before the end.
  const endedMs = ack.ended === undefined ? atMs : Math.max(ack.at.ms, atMs - CLOCK_SKEW_MS);
  return Math.max(sinceMs, unlessFuture(endedMs, nowMs));
}

/** Returns the people who are ahead of the record's contact method in this round. */
export function passedOver(
  context: PlanContext,
  record: LogRecord,
  position: OnCallPosition,
): readonly PassedPerson[] {
  const { id, latest, log, topic } = record;
  const { steps } = position.chain.orderAt(context.clock.now().ms);
  const round = new Round(context, record, roundStartMs(context, record, position));
  const own = steps.findIndex(({ methods }) => methods.some(({ handler }) => handler === log.id));
  const ahead = steps.slice(0, Math.max(0, own)).flatMap(({ isStandby, methods, person }) => {
    const records = methods.map(({ handler }) =>
      context.records.logOf(topic, handler)?.records.get(id),
    );
    const wasReached = records.some((one) => one && round.counts(one) && !one.hasSendFailed);
    const wasDue = !isStandby && methods.some((method) => isForLevel(method, latest.level));
    return person !== undefined && (wasReached || wasDue) ? { person, wasReached } : [];
  });
  // Whoever has acknowledged gets an alert first when it returns, whatever their place.
  return record.escalation?.sinceMs === AT_ONCE && isAssigneeOnDuty(context, record, position)
    ? ahead.filter(({ wasReached }) => wasReached)
    : ahead;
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

/** True if the receiver has reported that the record's last notification did not arrive. */
export function isUndelivered({ failures }: PlanContext, record: LogRecord): boolean {
  const { event, id, log, sent, tags } = record;
  if (sent === undefined || sent.level === OK) return false;
  const topic = event?.shownIn ?? log.topic;
  const alert = { topic, id, tags, level: sent.level, task: event?.taskName ?? "" };
  return failures.about({ ...alert, handler: log.id, atMs: sent.atMs }) !== undefined;
}

/** One round of an alert's escalation, from the point of view of one record. */
class Round {
  /** When a failing contact method that `dueAtMs` has seen will be passed over. */
  changesAtMs = NEVER;
  readonly #context: PlanContext;
  readonly #record: LogRecord;
  readonly #sinceMs: number;
  readonly #nowMs: number;

  constructor(context: PlanContext, record: LogRecord, sinceMs: number) {
    this.#context = context;
    this.#record = record;
    this.#sinceMs = sinceMs;
    this.#nowMs = context.clock.now().ms;
  }

  get isRestarted(): boolean {
    const record = this.#record;
    return record.escalation?.isRestarted === true || (record.isNotified && !this.counts(record));
  }

  /** True if the record's receiver was notified in this round. */
  counts(record: LogRecord): boolean {
    return this.#wasSent(record) && !isUndelivered(this.#context, record);
  }

  /**
   * Walks the steps up to the record's contact method, and returns when that is due. Escalation,
   * reassignment and the fallback differ only in their steps.
   *
   * A method that cannot work passes its turn to the next method, and the last one to the next
   * step. A step that begins late, for example after a silence, delays the later ones by as much,
   * so that everyone has time to respond.
   */
  dueAtMs(steps: readonly EscalationStep[], earliestMs: number): number {
    const { id, latest, log, topic } = this.#record;
    const startMs = Math.max(earliestMs, this.#sinceMs);
    let stepMs = startMs;
    let canWork = false;
    for (const { isStandby = false, methods, nextMs } of steps) {
      if (stepMs === NEVER) break;
      if (isStandby && canWork) continue;
      let atMs = stepMs;
      let isPassedOn = false;
      canWork = false;
      for (const method of methods) {
        atMs = isPassedOn ? Math.min(atMs, stepMs + method.afterMs) : stepMs + method.afterMs;
        const isWanted = isForLevel(method, latest.level);
        if (method.handler === log.id) return isWanted ? this.withRetry(atMs, startMs) : NEVER;
        const other = this.#context.records.logOf(topic, method.handler)?.records.get(id);
        isPassedOn = !isWanted || (other !== undefined && this.#hasFailed(other, atMs));
        if (isPassedOn || canWork) continue;
        canWork = true;
        if (other !== undefined) stepMs += this.#lateMs(other, atMs);
      }
      stepMs = canWork ? stepMs + nextMs : atMs;
    }
    return NEVER;
  }

  /** An undelivered notification is sent again, with a delay that doubles each time. */
  withRetry(atMs: number, startMs: number): number {
    const record = this.#record;
    if (!this.#wasSent(record) || !isUndelivered(this.#context, record)) return atMs;
    const sentAtMs = record.sent?.atMs ?? 0;
    const delayMs = Math.max(UNDELIVERED_RETRY_MS, startMs === AT_ONCE ? 0 : sentAtMs - startMs);
    const repeatMs = record.log.handler?.escalation?.repeatMs ?? NEVER;
    return atMs === NEVER ? NEVER : sentAtMs + Math.min(delayMs, repeatMs);
  }

  #wasSent(record: LogRecord): boolean {
    return record.isNotified && (record.sent?.atMs ?? 0) >= this.#sinceMs;
  }

  #hasFailed(record: LogRecord, dueMs: number): boolean {
    if (this.#wasSent(record)) return isUndelivered(this.#context, record);
    const retry = record.knownProgress?.retry;
    if (retry === undefined) return false;
    const begunMs = record.escalation?.begunMs ?? 0;
    const failedAtMs = Math.max(dueMs, begunMs) + CONTACT_FAILING_MS;
    // A refusal in an earlier round says nothing about this one.
    if ((retry.isRefused && begunMs >= this.#sinceMs) || failedAtMs <= this.#nowMs) return true;
    this.changesAtMs = Math.min(this.changesAtMs, failedAtMs);
    return false;
  }

  /** Returns how late the record's first attempt was, or how overdue it is by now. */
  #lateMs(record: LogRecord, dueMs: number): number {
    const { escalation, event, sent } = record;
    if (escalation === undefined || event?.level !== this.#record.event?.level) return 0;
    const { begunMs = -1 } = escalation;
    const sentAtMs = this.#wasSent(record) ? sent?.atMs : undefined;
    const lateMs = (begunMs >= this.#sinceMs ? begunMs : (sentAtMs ?? this.#nowMs)) - dueMs;
    return lateMs < CLOCK_JUMP_MS ? 0 : lateMs;
  }
}

export function isForLevel({ levels }: StepMethod, level: LogRecord["latest"]["level"]): boolean {
  return levels?.includes(level) !== false;
}
