/** Brings records up to date with an alert's events, its state, and the outcomes of notifications. */

import { type AlertEvent, BEFORE_ALL, type EventState, eventOf, originalOf } from "#alert/event.ts";
import { isLater } from "#alert/incident.ts";
import { type Level, OK } from "#alert/level.ts";
import { REFRESH_MIN_MS } from "#alert/limits.ts";
import type { Completion } from "#alert/ports.ts";
import { isSilentRecovery } from "#alert/synthetic-recovery.ts";
import { STAMPS_PER_MS } from "#lib/hybrid-clock.ts";
import type { ActiveHandler } from "../active-handler.ts";
import type { DeliveryContext } from "../context.ts";
import { isEverDue, startEscalation } from "../escalation/timers.ts";
import type { HandlerLog } from "./handler-log.ts";
import { sentOf } from "./log-rows.ts";
import { type LogRecord, otherLevel, positionOf } from "./record.ts";

/** Other owners wait this much longer before a refresh than the one that sent last. */
const PEER_REFRESH_FACTOR = 1.5;

export class RecordUpdater {
  readonly #context: DeliveryContext;

  constructor(context: DeliveryContext) {
    this.#context = context;
  }

  /** Is the event news for the record? Its completion may have arrived first. */
  isNews(record: LogRecord, event: AlertEvent): boolean {
    const { level, time } = record.latest;
    if (isLater(event.time, time)) return true;
    const { levels, ownership, topics } = this.#context;
    // A member that sends alone takes events in the order in which they are raised.
    const isRaised = !levels.mayBeSent(event) && !ownership.isShared(event.topic);
    if (isRaised && topics.isNewest(event)) return true;
    if (isLater(time, event.time)) return false;
    return event.level > level || (event.level === level && record.pending !== "no");
  }

  /** Takes the alert's newest event. `isWanted`: it passed `match`, and the handler is ever due. */
  observe(record: LogRecord, handler: ActiveHandler, event: AlertEvent, isWanted: boolean): void {
    record.tags = event.tags;
    if (event.level === OK && record.reassigned === "due") record.reassigned = "no";
    if (handler.external && isSilentRecovery(event)) {
      record.skip(event);
      record.forgetSent();
      record.escalation = undefined;
    } else if (handler.escalation === undefined) record.observe(event, isWanted);
    else {
      record.skip(event);
      if (event.level === OK) record.escalation = undefined;
      else if (!isWanted) return;
      record.event = event;
      if (event.level !== OK && !record.escalation) startEscalation(this.#context, record, event);
    }
  }

  /** Takes a late event. The member that raised it may know more than this one. */
  observeLate(record: LogRecord, handler: ActiveHandler, late: AlertEvent): void {
    if (late.isReminder === true) return;
    const event = originalOf(late);
    const unsureAfter = late.resend?.unsureAfter;
    if (unsureAfter !== undefined && !isLater(record.sent?.key ?? BEFORE_ALL, unsureAfter)) {
      record.isUnsure = true;
    }
    const isCurrent = event.level === record.latest.level;
    if (isLater(event.time, record.latest.time)) {
      this.observe(record, handler, event, true);
      if (record.pending === "queued") record.defer(this.#context.clock.now().ms);
    } else if (handler.escalation !== undefined) {
      if (isCurrent && record.event?.level !== event.level)
        this.#take(record, handler, event, true);
    } else if (!handler.keepsAll) record.reopen(event, this.#context.clock.now().ms);
  }

  /** Does the handler escalate this firing alert? */
  escalates(handler: ActiveHandler, event: AlertEvent): boolean {
    const { escalation, match } = handler;
    if (escalation === undefined || match(event, OK).kind !== "matches") return false;
    return isEverDue(this.#context, event, escalation);
  }

  /** The topic's state, if the record has missed the event that brought it. */
  missedState(record: LogRecord): EventState | undefined {
    const state = this.#context.topics.event(record.topic, record.id);
    if (state === undefined) return undefined;
    const { level, time } = record.latest;
    if (state.level !== level) return isLater(time, state.time) ? undefined : state;
    // The outcome of a request is unknown, and no event is left to retry.
    const isInDoubt = record.isUnsure && record.event === undefined;
    return isInDoubt && record.log.handler?.escalation === undefined ? state : undefined;
  }

  /** Takes a state in place of its event. */
  catchUp(record: LogRecord, handler: ActiveHandler, state: EventState): void {
    const event = eventOf(record.topic, state);
    const before = record.latest.level;
    if (handler.escalation !== undefined) {
      this.observe(record, handler, event, this.escalates(handler, event));
    } else {
      const { kind } = handler.match(event, before === event.level ? otherLevel(before) : before);
      // The event that was lost with the last process had passed `match`.
      const hadPassed = record.pending !== "no" && record.event === undefined && kind === "error";
      const isAsked = event.level === OK && record.reassigned === "sent";
      this.observe(record, handler, event, kind === "matches" || hadPassed || isAsked);
      if (record.pending !== "no") record.defer(this.#context.clock.now().ms);
    }
    if (before !== event.level) this.#context.records.save(record, "soon");
  }

  /** Fits a record to its handler, which may have gained or lost its escalation. */
  normalize(record: LogRecord, handler: ActiveHandler): void {
    const { event, escalation, latest } = record;
    if (handler.escalation === undefined) {
      if (record.pending !== "no" && event === undefined) record.clearPending();
      if (record.pending !== "no" || event === undefined) return;
      const isUnsent = event.level === OK ? record.sentLevel !== OK : !record.isNotified;
      record.escalation = undefined;
      record.event = undefined;
      if (isUnsent) record.reopen(event, this.#context.clock.now().ms);
      this.#context.records.save(record, "soon");
      return;
    }
    record.decided = positionOf(latest);
    record.pending = "no";
    if (latest.level === OK) record.escalation = undefined;
    else if (event?.level === latest.level) {
      if (escalation === undefined) this.#take(record, handler, event, true);
    } else {
      const state = this.#context.topics.event(record.topic, record.id);
      const current = state?.level === latest.level ? eventOf(record.topic, state) : undefined;
      if (current !== undefined)
        this.#take(record, handler, current, this.escalates(handler, current));
    }
    if (escalation !== record.escalation) this.#context.records.save(record, "soon");
  }

  /**
   * Opens the record of a firing alert whose events this member has not evaluated, if the handler
   * escalates it or counts it in a group.
   */
  adopt(handler: ActiveHandler, state: EventState): LogRecord | undefined {
    const { ownership, records } = this.#context;
    const { log } = handler;
    const isSent =
      (ownership.lastSent({ topic: log.topic, id: state.id }, log.id)?.level ?? OK) !== OK;
    if (!isSent && !this.escalates(handler, eventOf(log.topic, state))) return undefined;
    const record = records.openRecord(log, state.id, state.level);
    record.skip(state);
    records.save(record, "soon");
    return record;
  }

  /**
   * The record of a firing alert, for a receiver that may know it. Handlers in scripts have no
   * completions, so without a record they are assumed to have sent what they match.
   */
  assumeSent(log: HandlerLog, handler: ActiveHandler, state: EventState): LogRecord | undefined {
    const known = log.records.get(state.id);
    if (known !== undefined) return known;
    if (handler.identity.spec !== undefined) return log.handler && this.adopt(log.handler, state);
    if (!this.isAssumedSent(handler, state)) return undefined;
    const record = this.#context.records.openRecord(log, state.id, state.level);
    record.sent ??= sentOf(state.level, 0);
    return record;
  }

  isAssumedSent({ escalation, log, match }: ActiveHandler, state: EventState): boolean {
    if (state.level === OK || escalation !== undefined) return false;
    return match(eventOf(log.topic, state), OK).kind === "matches";
  }

  /**
   * The alert's level changed without an event on this member. Returns the record, if the change
   * may be due. The receiver counts as up to date where this member cannot know better.
   */
  stateChanged(log: HandlerLog, state: EventState, before: Level): LogRecord | undefined {
    const { ownership, records } = this.#context;
    const { handler, sinceMs } = log;
    const record = log.records.get(state.id);
    const isOwner = ownership.isOwner(log.topic);
    if (handler?.escalation !== undefined) {
      return record ?? (isOwner && state.level !== OK ? this.adopt(handler, state) : undefined);
    }
    // Released members leave events out without a trace, and each owner runs internal handlers.
    const isKnowable =
      ownership.isHomeOwner(log.topic) && handler?.external !== false && ownership.peersKeepLog();
    if (record !== undefined) {
      if (!isKnowable && record.pending === "no" && record.finish(state)) {
        records.save(record, "soon");
      }
      return record;
    }
    const raisedMs = state.raisedAt === undefined ? state.time.ms : state.raisedAt / STAMPS_PER_MS;
    const isNew = isKnowable && sinceMs !== undefined && raisedMs > sinceMs;
    if (!isNew) return undefined;
    const opened = records.openRecord(log, state.id, before);
    records.save(opened, "soon");
    return opened;
  }

  /** Applies another member's completion. */
  learn(record: LogRecord, completion: Completion, isLive: boolean): void {
    const { event, sent } = record;
    this.#context.records.merge(record, completion, isLive ? "live" : "pulled");
    if (record.sent === sent) return;
    if (isLive && completion.entry === undefined) this.reconsider(record);
    if (record.sentLevel === OK) return;
    const state = this.#context.topics.event(record.topic, record.id);
    const known = [event, record.refresh?.event, state && eventOf(record.topic, state)];
    const held = known.find((one) => one?.level === record.sentLevel);
    if (held !== undefined) this.planRefresh(record, held, "peer");
  }

  /** Call after a notification. A later decision did not know of it, so it is made again. */
  reconsider(record: LogRecord): void {
    const { decided, id, log, pending, sent, topic } = record;
    if (pending !== "no" || sent === undefined || sent.level === decided.level) return;
    const state = this.#context.topics.event(topic, id);
    if (log.handler === undefined || log.handler.escalation !== undefined) return;
    if (state?.level !== decided.level || !isLater(decided.time, sent.time)) return;
    const event = eventOf(topic, state);
    if (isSilentRecovery(event) || log.handler.match(event, sent.level).kind !== "matches") return;
    record.reopen(event, this.#context.clock.now().ms);
    this.#context.records.save(record, "soon");
  }

  /** The receiver has the event. If it expires alerts, it needs the event again in time. */
  planRefresh(record: LogRecord, event: AlertEvent, sender: "self" | "peer"): void {
    const everyMs = record.log.handler?.remindMs?.();
    if (everyMs === undefined || event.level === OK) return;
    const waitMs =
      Math.max(REFRESH_MIN_MS, everyMs) * (sender === "self" ? 1 : PEER_REFRESH_FACTOR);
    const before = record.refresh?.event;
    const { isReminder, ...plain } = event;
    const held = isReminder === true ? (before ?? plain) : plain;
    record.refresh = { event: held, atMs: this.#context.clock.now().ms + waitMs };
    if (before?.level !== event.level) this.#context.records.save(record, "soon");
  }

  /** Takes an event of the current level without moving `decided` back. */
  #take(record: LogRecord, handler: ActiveHandler, event: AlertEvent, isWanted: boolean): void {
    const { decided } = record;
    this.observe(record, handler, event, isWanted);
    if (isLater(decided.time, event.time)) record.decided = decided;
  }
}
