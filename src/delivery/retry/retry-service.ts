/**
 * Connects owed events with delivery: keeps an event for a handler that cannot send it now, and removes it when it was sent.
 *
 * `latest-retry-queue.ts` keeps the events and their times; this file asks topics, silences and handlers whether they may be sent.
 */

import type { AlertEvent, EventState } from "#alert/event.ts";
import { isLater } from "#alert/incident.ts";
import { CRITICAL, type Level, OK } from "#alert/level.ts";
import type { DeferredEvent, DeferredStore, Ownership, SendEnd } from "#alert/ports.ts";
import type { Silences } from "#alert/silences/silence.ts";
import type { TopicTable } from "#alert/topic-table.ts";
import type { Trace, TraceStep } from "#alert/trace.ts";
import type { Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import { PEOPLE_TOPIC } from "#oncall/notifications/shift-notification-event.ts";
import type { ActiveHandler } from "../active-handler.ts";
import type { StopReason } from "../deliver.ts";
import { eventOf } from "../escalation/escalator.ts";
import {
  type Dropped,
  type Free,
  type HeldUp,
  OwedEvents,
  type Waiting,
} from "./latest-retry-queue.ts";
import { OrderedRetryQueue } from "./ordered-retry-queue.ts";
import { FORGETTING } from "./retry-store.ts";

export interface OwedDeliveryHost {
  readonly clock: Clock;
  readonly log: Log;
  /** Absent: what is owed is forgotten with the process. */
  readonly store: DeferredStore | undefined;
  readonly topics: TopicTable;
  readonly silences: Silences;
  readonly trace: Trace;
  find(topic: string, handlerId: string): ActiveHandler | undefined;
  /** Was such a handler deleted a moment ago, or belongs to a task that is stopped? */
  mayReturn(topic: string, handlerId: string): boolean;
  /** The level of its ID before the event. */
  previousLevel(event: AlertEvent): Level;
  tell(event: AlertEvent, handlerId: string): void;
  isTelling(event: AlertEvent, handlerId: string): boolean;
  lastTold: Ownership["lastSent"];
  /** May the event have been sent before this member took it in? */
  mayBeSent(event: AlertEvent): boolean;
  /** Does another live member own the topic, too? */
  isShared(topic: string): boolean;
}

export class OwedDelivery {
  readonly #host: OwedDeliveryHost;
  /** For handlers that want only the newest event of an ID … */
  readonly #newest: OwedEvents;
  /** … and for those that want every event. */
  readonly #all: OrderedRetryQueue;

  constructor(host: OwedDeliveryHost) {
    this.#host = host;
    const { clock, log, silences, store = FORGETTING } = host;
    const common: ConstructorParameters<typeof OrderedRetryQueue>[0] = {
      clock,
      log,
      store,
      silencesChangedAt: () => silences.changesUntil(clock.now()),
      isFree: (event, handler, told) => this.#isFree(event, handler, told),
      tell: (event, handler) => host.tell(event, handler),
      isElsewhere: ({ topic }) => host.isShared(topic),
      freePlaces: (topic, handler) => host.find(topic, handler)?.freeCapacity ?? 0,
      dropped: (event, handler, why) => this.#dropped(event, handler, why),
    };
    this.#newest = new OwedEvents({
      ...common,
      isTelling: (event, handler) => host.isTelling(event, handler),
      missedAfter: (event) => this.#missedAfter(event),
      areTogether: (topic, handler) => host.find(topic, handler)?.groups !== undefined,
    });
    this.#all = new OrderedRetryQueue(common);
    this.#recordStates();
  }

  /** Events that a silence, or a receiver that is off or refuses them, keeps from being sent. */
  get size(): number {
    return this.#newest.size + this.#all.size - [...this.#heldUp()].length;
  }

  /** All that handlers of a topic are owed. */
  sizeIn(topic: string): number {
    if (this.#newest.size + this.#all.size === 0) return 0;
    const events = [...this.#newest.events(), ...this.#all.events()];
    return events.filter((event) => event.topic === topic).length;
  }

  /** Events that wait until a receiver in trouble is tried again, by `keyOf` of their handlers. */
  retried(): ReadonlyMap<string, number> {
    const counts = new Map<string, number>();
    for (const { key, isSending } of this.#heldUp()) {
      if (!isSending) counts.set(key, (counts.get(key) ?? 0) + 1);
    }
    return counts;
  }

  *#heldUp(): Iterable<HeldUp> {
    yield* this.#newest.heldUp();
    yield* this.#all.heldUp();
  }

  /** The reason why each event that the handler is owed is not sent now. */
  *waits(topic: string, handlerId: string): Iterable<Waiting> {
    yield* this.#newest.waits(topic, handlerId);
    yield* this.#all.waits(topic, handlerId);
  }

  /** Events that were owed for too long, or too many, or refused while later ones were taken. */
  get givenUp(): number {
    return this.#newest.givenUp + this.#all.givenUp;
  }

  /** Starts to send owed events: handlers are attached, and events of an earlier start are taken up. */
  open(): void {
    this.#newest.open();
    this.#all.open();
  }

  close(): void {
    this.#newest.close();
    this.#all.close();
  }

  /** Resolves when what is owed so far is on disk, or with others; rejects when the disk refuses it. */
  async settled(): Promise<void> {
    await this.#newest.settled();
    await this.#all.settled();
  }

  /** See `KeptEvents`; what waits need not wait any longer. */
  renameHandlers(topic: string, ids: ReadonlyMap<string, string>): void {
    this.#newest.renameHandlers(topic, ids);
    this.#all.renameHandlers(topic, ids);
    for (const id of ids.values()) this.retry(topic, id);
  }

  /** The handler or its service was defined anew: what it is owed need not wait. */
  retry(topic: string, handlerId: string): void {
    if (!this.#all.isNothing && this.#host.find(topic, handlerId)?.keepsAll === false) {
      for (const { event, told } of this.#all.takeNewest(topic, handlerId)) {
        this.#newest.withhold(event, handlerId, told);
      }
    }
    this.#catchUp(topic, handlerId);
    this.#newest.retry(topic, handlerId);
    this.#all.retry(topic, handlerId);
  }

  /**
   * A handler that was deleted is back: it is owed the ends of alerts that it notified of, and alerts that began or changed
   * meanwhile. `before`: the topic's states when it was deleted.
   */
  missedBy(topic: string, handlerId: string, before: ReadonlySet<EventState>): void {
    const { find, lastTold, topics } = this.#host;
    const handler = find(topic, handlerId);
    for (const state of topics.events(topic, OK) ?? []) {
      // Steps are planned anew. An alert that has not changed since the deletion was sent before it, or not wanted.
      if (state.level !== OK && (handler?.escalation !== undefined || before.has(state))) continue;
      const event = eventOf(topic, state);
      const { level = OK } = lastTold(event, handlerId) ?? {};
      if (level === state.level || this.isOwed(event, handlerId)) continue;
      this.missed(event, handlerId, level);
    }
  }

  /** The handler is owed an event that it could not send. `told`: the level that it knows. */
  missed(event: AlertEvent, handlerId: string, told: Level = OK): void {
    if (this.#host.find(event.topic, handlerId)?.keepsAll === true) {
      this.#all.keep(event, handlerId, told, "behind others");
    } else {
      this.#newest.withhold(event, handlerId, told);
      this.#newest.retry(event.topic, handlerId);
    }
  }

  /** An alert may have ended while there was no such handler: its receiver must not get the news that it goes on. */
  #catchUp(topic: string, handlerId: string): void {
    for (const owed of this.#newest.eventsFor(topic, handlerId)) {
      const now = this.#missedAfter(owed);
      const told = this.#newest.of(owed, handlerId)?.told;
      if (now !== undefined) this.#newest.withhold(now, handlerId, told);
    }
    const last = new Map(this.#all.eventsFor(topic, handlerId).map((event) => [event.id, event]));
    for (const owed of last.values()) {
      const now = this.#missedAfter(owed);
      if (now !== undefined) this.#all.keep(now, handlerId, owed.level, "behind others");
    }
  }

  /** The present state of an event's ID, where its level has changed since. */
  #missedAfter(event: AlertEvent): AlertEvent | undefined {
    const { topics } = this.#host;
    const state = topics.event(event.topic, event.id);
    if (state === undefined || state.level === event.level) return undefined;
    return topics.isNewest(event) ? undefined : eventOf(event.topic, state);
  }

  /** Other members have sent all of it. */
  forgetAll(): void {
    const events = [...this.#newest.events(), ...this.#all.events()];
    for (const topic of new Set(events.map((event) => event.topic))) this.forgetTopic(topic);
  }

  /** The topic was deleted; `before`: but for events stamped after it. */
  forgetTopic(topic: string, before?: number): void {
    this.#newest.forgetTopic(topic, before);
    this.#all.forgetTopic(topic, before);
  }

  forgetHandler(topic: string, handlerId: string): void {
    this.#newest.forgetHandler(topic, handlerId);
    this.#all.forgetHandler(topic, handlerId);
  }

  /** Is the handler owed an event of this ID, so that its receiver does not know the present state? */
  isOwed(event: Pick<AlertEvent, "topic" | "id">, handlerId: string): boolean {
    return this.#newest.of(event, handlerId) !== undefined;
  }

  /** May an attempt to send an earlier event of this ID have reached the receiver? */
  isInDoubt(event: Pick<AlertEvent, "topic" | "id">, handlerId: string): boolean {
    const owed = this.#newest.of(event, handlerId);
    return owed !== undefined && owed.told === undefined;
  }

  /**
   * Is it the recovery of an alert that the handler never sent? Then there is nothing to send. Called when it is the event's
   * turn.
   */
  isUnheard(event: AlertEvent, handlerId: string): boolean {
    return this.#newest.isUnheard(event, handlerId);
  }

  /**
   * Must an event wait for older ones of its ID, because the handler wants all in order? Asked when it is the event's turn:
   * after a crash the older ones may be owed already while it is taken up as one that was never tried. The event is kept then.
   */
  isBehind(event: AlertEvent, handlerId: string): boolean {
    if (this.#all.isNothing || event.owedTo !== undefined) return false;
    if (this.#host.find(event.topic, handlerId)?.keepsAll !== true) return false;
    if (!this.#all.isBehind(event, handlerId)) return false;
    this.#all.keep(event, handlerId, this.#host.previousLevel(event), "behind others");
    return true;
  }

  /** The handler is asked about an event. If an earlier start or another owner may have sent it, the known level is in doubt. */
  asked(event: AlertEvent, handlerId: string): void {
    if (this.#newest.size > 0 && this.#host.mayBeSent(event)) this.#newest.doubt(event, handlerId);
  }

  /** The level that the handler knows of the event's ID; `known`: what the topic says, where nothing is owed. */
  levelBefore(event: AlertEvent, handlerId: string, known: Level): Level {
    const owed = this.#before(event, handlerId);
    if (owed === undefined) return known;
    // The receiver is about to learn another level, so a return to the one that it knows is a change.
    const coming = this.#newest.levelUnderWay(event, handlerId) ?? event.level;
    return coming === event.level ? toldBefore(owed, event) : coming;
  }

  /** The same of an event that is sent late. */
  lateLevelBefore(event: AlertEvent, handlerId: string): Level {
    const known = this.#all.levelBefore(event, handlerId);
    return known ?? toldBefore(this.#newest.of(event, handlerId), event);
  }

  /**
   * Carries out what the stages have decided on an event; `stop`: the reason why it may not be sent. A silenced event is owed.
   * Another one replaces the owed event of its ID, or waits behind it. True when the event goes to the handler now.
   */
  decided(
    event: AlertEvent,
    handler: ActiveHandler,
    decision: { readonly stop: StopReason | undefined; readonly previousLevel: Level },
  ): boolean {
    const { stop, previousLevel } = decision;
    const { id } = handler.identity;
    if (handler.keepsAll) return this.#decidedInOrder(event, handler, decision);
    if (stop === "silenced") {
      const told = this.#toldBefore(event, id, previousLevel);
      if (handler.escalation !== undefined) this.#withholdEnd(event, id, told);
      else if (this.#isLastWanted(event, id)) this.#newest.withhold(event, id, told);
      return false;
    }
    const owed = this.#before(event, id);
    if (owed === undefined) return stop === undefined;
    if (stop === undefined && handler.external) {
      const waits = event.owedTo === undefined && this.#newest.isHeldUp(event, id);
      if (waits) this.#newest.withhold(event, id, owed.told);
      else this.#newest.underWay(event, id);
      return !waits;
    }
    this.#newest.forget(event, id);
    return stop === undefined;
  }

  /**
   * May it be the last event of its ID that the handler wants? After a start, newer ones may be known that the handler did not want,
   * because they repeat the level.
   */
  #isLastWanted(event: AlertEvent, handlerId: string): boolean {
    const { lastTold, topics } = this.#host;
    if (topics.isNewest(event)) return true;
    const known = [this.#newest.of(event, handlerId)?.event, lastTold(event, handlerId)];
    return known.every((other) => other === undefined || isLater(event.time, other.time));
  }

  /**
   * A handler with steps is owed the end of what it has sent, or may have sent: so a `told` of OK counts as in doubt. The alert
   * may have come back and gone since: the last end stands for all.
   */
  #withholdEnd(event: AlertEvent, handlerId: string, told: Level | undefined): void {
    const { topics } = this.#host;
    const state = topics.event(event.topic, event.id);
    const isNewest = topics.isNewest(event);
    // If the alert goes on, its steps do.
    if (!isNewest && state?.level !== OK) return;
    const last = isNewest || state === undefined ? event : eventOf(event.topic, state);
    this.#newest.withhold(last, handlerId, told === OK ? undefined : told);
  }

  /**
   * The level that the handler knows. Earlier events may have waited for their group, and be silenced, too. `undefined`: in doubt, as
   * the handler is sending an event, or an earlier start may have been when it ended.
   */
  #toldBefore(event: AlertEvent, handlerId: string, previousLevel: Level): Level | undefined {
    if (this.#host.mayBeSent(event) || this.#host.isTelling(event, handlerId)) return undefined;
    const owed = this.#newest.of(event, handlerId);
    if (owed !== undefined) return owed.told;
    const told = this.#host.lastTold(event, handlerId);
    if (told !== undefined) return told.level;
    return previousLevel === OK ? OK : undefined;
  }

  #decidedInOrder(
    event: AlertEvent,
    { external, identity: { id } }: ActiveHandler,
    { stop, previousLevel }: Parameters<OwedDelivery["decided"]>[2],
  ): boolean {
    if (stop === "silenced") this.#all.keep(event, id, previousLevel, stop);
    if (stop !== undefined) return false;
    if (event.owedTo === undefined && this.#all.isBehind(event, id)) {
      this.#all.keep(event, id, previousLevel, "behind others");
      return false;
    }
    if (external) this.#all.underWay(event, id);
    else this.#all.forget(event, id);
    return true;
  }

  /** See `EventReceiver`. */
  ended(event: AlertEvent, handlerId: string, end: SendEnd): void {
    if (end === "told") this.#tellPresent(event, handlerId);
    const isNothing = this.#newest.isNothing && this.#all.isNothing;
    if (isNothing && (end === "told" || end === "overtaken")) return;
    const { find, mayReturn, topics } = this.#host;
    const handler = find(event.topic, handlerId);
    const isThere = handler !== undefined || mayReturn(event.topic, handlerId);
    if (handler?.keepsAll === true) {
      this.#all.ended(event, handlerId, end, this.#host.previousLevel(event));
      // Left from when it wanted the newest alone.
      if (this.#newest.of(event, handlerId) === undefined) return;
    }
    const { owedTo, ...plain } = event;
    const { topic, id, level } = event;
    const isCurrent = topics.isNewest(event) || topics.event(topic, id)?.level === level;
    const told = owedTo === undefined ? event : plain;
    this.#newest.ended(told, handlerId, end, isCurrent && isThere);
  }

  /**
   * The handler has sent an event that is out of date. Newer ones are on their way, unless another member took them in while this one
   * was away.
   */
  #tellPresent(event: AlertEvent, handlerId: string): void {
    if (!this.#host.isShared(event.topic)) return;
    const now = this.#missedAfter(event);
    if (now === undefined || this.#host.isTelling(event, handlerId)) return;
    const handler = this.#host.find(event.topic, handlerId);
    if (handler?.external !== true || handler.keepsAll || this.isOwed(event, handlerId)) return;
    // An alert that goes on has its steps.
    if (handler.escalation === undefined || now.level === OK)
      this.missed(now, handlerId, event.level);
  }

  /** After a crash the state of an event that is sent late may be missing, and its recovery would be no change. */
  #recordStates(): void {
    const { topics } = this.#host;
    for (const event of [...this.#newest.events(), ...this.#all.events()]) {
      const { topic, id, raisedAt } = event;
      // A notice to people has no state.
      if (topic === PEOPLE_TOPIC || topics.event(topic, id) !== undefined) continue;
      if (!topics.isDiscarded(topic, raisedAt)) topics.record(event, "data time");
    }
  }

  /** The event that the handler is owed of the ID. An event that arrives late says nothing of the present state. */
  #before(event: AlertEvent, handlerId: string): DeferredEvent | undefined {
    const known = this.#newest.of(event, handlerId);
    return known !== undefined && this.#host.topics.isNewest(event) ? known : undefined;
  }

  #dropped(event: AlertEvent, handler: string, why: Dropped): void {
    const { clock, trace } = this.#host;
    trace.step(event, { ...DROPPED[why], handler, at: clock.now() });
  }

  /** Has nothing left in its way? */
  #isFree(event: AlertEvent, handlerId: string, told: Level | undefined): Free {
    const { clock, find, silences } = this.#host;
    const handler = find(event.topic, handlerId);
    if (handler === undefined) return "absent";
    if (silences.covering(event, clock.now()) !== undefined) return "not yet";
    const verdict = handler.match(event, told ?? unlike(event));
    return verdict.kind === "matches" ? "yes" : "never";
  }
}

const DROPPED: Readonly<Record<Dropped, Pick<TraceStep, "stage" | "verdict" | "reason">>> = {
  unwanted: { stage: "match", verdict: "stopped", reason: "the match expression is false now" },
  known: { stage: "match", verdict: "stopped", reason: "the handler knows this level" },
  deleted: { stage: "match", verdict: "stopped", reason: "the handler was deleted" },
  "given up": { stage: "send", verdict: "failed", reason: "given up: it has waited for too long" },
};

/** The level that the handler knows of the ID; where that is in doubt, the event is a change. */
function toldBefore(owed: DeferredEvent | undefined, event: AlertEvent): Level {
  return owed?.told ?? unlike(event);
}

function unlike({ level }: AlertEvent): Level {
  return level === OK ? CRITICAL : OK;
}
