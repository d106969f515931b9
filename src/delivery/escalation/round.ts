/**
 * One round of an alert's escalation, from the point of view of one record. It walks the stages in
 * time, and finds the turns of the record's contact method.
 */

import type { EscalationOrder, EscalationStep, StepMethod } from "#alert/escalation-policy.ts";
import { OK } from "#alert/level.ts";
import { CLOCK_JUMP_MS } from "#alert/limits.ts";
import type { StageAttempt } from "#ownership/contract.ts";
import type { DeliveryContext } from "../context.ts";
import { CONTACT_FAILING_MS, UNDELIVERED_RETRY_MS } from "../limits.ts";
import { AT_ONCE, type LogRecord } from "../log/record.ts";
import { type Stage, stageIdOf, stageIndexOf } from "./stage-ids.ts";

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

/** A time at which the escalation reaches the record's contact method. */
export interface Turn {
  /** The index of the stage, and the ID under which a page records it. */
  readonly stage: number;
  readonly stageId: number;
  readonly atMs: number;
  readonly isSent: boolean;
}

interface Order extends Pick<EscalationOrder, "isCounted"> {
  readonly stages: readonly Stage[];
}

/** The state of one walk through the stages. */
interface Walk {
  readonly isCounted: boolean;
  /** Returns the index of an attempt's stage, or -1. */
  indexOf(attempt: StageAttempt): number;
  /** The last stage in which anybody was paged. A page that is overdue before it delays nothing. */
  readonly frontStage: number;
  /** The first stage of each handler that the walk has passed. */
  readonly firstStages: Map<string, number>;
  readonly turns: Turn[];
}

export class Round {
  /** When a failing contact method that a walk has seen will be passed over. */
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
    return this.wasSent(record) && !isUndelivered(this.#context, record);
  }

  /**
   * Returns the turns of the record's contact method, in the order of the stages. There is at most
   * one unless the stages are counted. Escalation, reassignment and the fallback differ only in
   * their stages.
   */
  turnsOf({ isCounted, stages }: Order, earliestMs: number): readonly Turn[] {
    const indexes = new Map<number, number>();
    const indexOf = ({ stage }: StageAttempt): number =>
      indexes.getOrInsertComputed(stage, () => stageIndexOf(stages, stage));
    const frontStage = isCounted ? this.#frontStage(stages, indexOf) : 0;
    const walk: Walk = { isCounted, indexOf, frontStage, firstStages: new Map(), turns: [] };
    let startMs = Math.max(earliestMs, this.#sinceMs);
    // After an edit, stages can have begun out of order. Each still gets its time to respond.
    let heldUntilMs = 0;
    for (const [stage, { lanes, loop, waitMs }] of stages.entries()) {
      if (stage === frontStage + 1) startMs = Math.max(startMs, heldUntilMs);
      if (startMs === NEVER || (!isCounted && walk.turns.length > 0)) break;
      const ends = lanes.map((lane) =>
        this.#walkLane(walk, { lane, loop, stage, startMs, waitMs }),
      );
      const deadlines = ends.flatMap(({ deadlineMs }) => deadlineMs ?? []);
      if (deadlines.length > 0) startMs = Math.min(...deadlines);
      else if (ends.length > 0) startMs = Math.max(...ends.map(({ endMs }) => endMs));
      if (ends.some(({ isOpen }) => isOpen)) heldUntilMs = Math.max(heldUntilMs, startMs);
    }
    return walk.turns;
  }

  /** Returns when the first page of the round is due, or the repetition of an undelivered one. */
  firstDueMs(turns: readonly Turn[], earliestMs: number): number {
    const atMs = Math.min(...turns.map((turn) => turn.atMs));
    return this.withRetry(atMs, Math.max(earliestMs, this.#sinceMs));
  }

  /** An undelivered notification is sent again, with a delay that doubles each time. */
  withRetry(atMs: number, startMs: number): number {
    const record = this.#record;
    if (!this.wasSent(record) || !isUndelivered(this.#context, record)) return atMs;
    const sentAtMs = record.sent?.atMs ?? 0;
    const delayMs = Math.max(UNDELIVERED_RETRY_MS, startMs === AT_ONCE ? 0 : sentAtMs - startMs);
    const repeatMs = record.log.handler?.escalation?.repeatMs ?? NEVER;
    return atMs === NEVER ? NEVER : sentAtMs + Math.min(delayMs, repeatMs);
  }

  /** Returns the record's last stage in this round, as this member or the sender has noted it. */
  attemptOf(record: LogRecord): StageAttempt | undefined {
    const [own, sent] = [this.#current(record.escalation?.attempt), this.#sentAttempt(record)];
    return sent === undefined ||
      (own !== undefined && own.stage !== sent.stage && own.atMs >= sent.atMs)
      ? own
      : sent;
  }

  /**
   * A method that cannot work passes its turn to the next method, and the last one to the next
   * person. A turn that begins late, for example after a silence, delays the later ones by as much,
   * so that everyone has time to respond. The lane has no deadline if nobody in it can be reached.
   * It is open unless a later page has replaced that of its first person.
   */
  #walkLane(
    walk: Walk,
    at: {
      lane: readonly EscalationStep[];
      loop: number;
      stage: number;
      startMs: number;
      waitMs: number | undefined;
    },
  ): { readonly endMs: number; readonly deadlineMs: number | undefined; readonly isOpen: boolean } {
    const { lane, loop, stage, startMs, waitMs } = at;
    const { latest, log } = this.#record;
    let stepMs = startMs;
    let deadlineMs = startMs + (waitMs ?? NEVER);
    let [canWork, hasWorked, isOpen] = [false, false, false];
    for (const step of lane) {
      const { isStandby = false, methods, nextMs } = step;
      if (stepMs === NEVER || (hasWorked && stepMs >= deadlineMs)) break;
      if (isStandby && canWork) continue;
      let atMs = stepMs;
      let isPassedOn = false;
      canWork = false;
      for (const method of methods) {
        atMs = isPassedOn ? Math.min(atMs, stepMs + method.afterMs) : stepMs + method.afterMs;
        const isOwn = method.handler === log.id;
        const record = isOwn ? this.#record : this.#recordOf(method);
        const isSent = this.#isSentIn(walk, stage, method, record);
        const isWanted = isForLevel(method, latest.level);
        if (isOwn && isWanted)
          walk.turns.push({ stage, stageId: stageIdOf(step, loop), atMs, isSent });
        if (isOwn && !walk.isCounted) return { endMs: NEVER, deadlineMs: undefined, isOpen };
        isPassedOn = !isWanted || (record !== undefined && this.#hasFailed(record, atMs, isSent));
        if (isPassedOn || canWork) continue;
        const lateMs = record ? this.#lateMs(walk, record, { stage, atMs, isSent }) : 0;
        // Somebody further down may have been paged early, through another rota of the stage.
        const shiftMs =
          lateMs < CLOCK_JUMP_MS && (hasWorked || lateMs > -CLOCK_JUMP_MS) ? 0 : lateMs;
        stepMs += shiftMs;
        deadlineMs += shiftMs;
        if (walk.isCounted && !hasWorked)
          isOpen = !isSent || this.#attemptIn(walk, stage, record) !== undefined;
        [canWork, hasWorked] = [true, true];
      }
      stepMs = canWork ? stepMs + nextMs : atMs;
    }
    return {
      endMs: stepMs,
      deadlineMs: hasWorked && waitMs !== undefined ? deadlineMs : undefined,
      isOpen,
    };
  }

  #recordOf({ handler }: StepMethod): LogRecord | undefined {
    const { id, topic } = this.#record;
    return this.#context.records.logOf(topic, handler)?.records.get(id);
  }

  #attemptIn(
    walk: Pick<Walk, "indexOf">,
    stage: number,
    record?: LogRecord,
  ): StageAttempt | undefined {
    const attempt = record && this.attemptOf(record);
    return attempt && walk.indexOf(attempt) === stage ? attempt : undefined;
  }

  #frontStage(stages: Order["stages"], indexOf: Walk["indexOf"]): number {
    const isBegun = (method: StepMethod, stage: number): boolean =>
      this.#attemptIn({ indexOf }, stage, this.#recordOf(method)) !== undefined;
    return stages.findLastIndex(({ lanes }, stage) =>
      lanes.some((lane) => lane.some(({ methods }) => methods.some((one) => isBegun(one, stage)))),
    );
  }

  /** A page without a stage, such as that of a reassignment, counts for the method's first stage. */
  #isSentIn(walk: Walk, stage: number, { handler }: StepMethod, record?: LogRecord): boolean {
    if (record === undefined || !this.wasSent(record)) return false;
    if (!walk.isCounted) return true;
    const firstStage = walk.firstStages.get(handler) ?? stage;
    walk.firstStages.set(handler, firstStage);
    const attempt = this.#sentAttempt(record);
    return stage <= (attempt ? walk.indexOf(attempt) : firstStage);
  }

  /** Unlike `counts`, it includes a notification that did not arrive. */
  wasSent(record: LogRecord): boolean {
    return record.isNotified && (record.sent?.atMs ?? 0) >= this.#sinceMs;
  }

  #sentAttempt(record: LogRecord): StageAttempt | undefined {
    return record.isNotified ? this.#current(record.sent?.attempt) : undefined;
  }

  #current(attempt: StageAttempt | undefined): StageAttempt | undefined {
    return attempt !== undefined && attempt.atMs >= this.#sinceMs ? attempt : undefined;
  }

  #hasFailed(record: LogRecord, dueMs: number, isSent: boolean): boolean {
    if (isSent) return isUndelivered(this.#context, record);
    const retry = record.knownProgress?.retry;
    if (retry === undefined) return false;
    const begunMs = record.escalation?.begunMs ?? 0;
    const failedAtMs = Math.max(dueMs, begunMs) + CONTACT_FAILING_MS;
    // A refusal in an earlier round says nothing about this one.
    if ((retry.isRefused && begunMs >= this.#sinceMs) || failedAtMs <= this.#nowMs) return true;
    this.changesAtMs = Math.min(this.changesAtMs, failedAtMs);
    return false;
  }

  /**
   * Returns how late the record's first attempt in a turn was, or how overdue it is by now. A
   * counted stage that has begun can also be early, so that all members continue from its real time.
   */
  #lateMs(walk: Walk, record: LogRecord, turn: Omit<Turn, "stageId">): number {
    const { frontStage, isCounted } = walk;
    const { escalation, event, sent } = record;
    if (escalation === undefined || event?.level !== this.#record.event?.level) return 0;
    const { begunMs = -1, sinceMs } = escalation;
    // A recurring event restarts the timers of those who were paged. The others count from the
    // first page. See `followRefiring`.
    const ownSinceMs = this.#record.escalation?.sinceMs ?? sinceMs;
    const hasRecurred = begunMs >= 0 && Math.max(begunMs, ownSinceMs) < sinceMs - CLOCK_JUMP_MS;
    // A page has no stage if it was sent before the short form was changed to steps.
    if (isCounted && !hasRecurred && (!turn.isSent || this.attemptOf(record) !== undefined)) {
      const attempt = this.#attemptIn(walk, turn.stage, record);
      if (attempt !== undefined) return attempt.atMs - turn.atMs;
      return turn.isSent || turn.stage < frontStage ? 0 : Math.max(0, this.#nowMs - turn.atMs);
    }
    const sentAtMs = turn.isSent ? sent?.atMs : undefined;
    const atMs = begunMs >= this.#sinceMs ? begunMs : (sentAtMs ?? this.#nowMs);
    return Math.max(0, atMs - turn.atMs);
  }
}

/** True if the receiver has reported that the record's last notification did not arrive. */
export function isUndelivered({ failures }: PlanContext, record: LogRecord): boolean {
  const { event, id, log, sent, tags } = record;
  if (sent === undefined || sent.level === OK) return false;
  const topic = event?.shownIn ?? log.topic;
  const alert = { topic, id, tags, level: sent.level, task: event?.taskName ?? "" };
  return failures.about({ ...alert, handler: log.id, atMs: sent.atMs }) !== undefined;
}

export function isForLevel({ levels }: StepMethod, level: LogRecord["latest"]["level"]): boolean {
  return levels?.includes(level) !== false;
}
