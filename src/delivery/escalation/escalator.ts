/**
 * Steps: notifications of handlers with `after` or `repeat`, which notify of an alert only while nobody has it.
 *
 * Every owner of a topic keeps the last notification of such a handler for each open alert, and when the next one is due. A step
 * that is due goes out through `Ownership` under a key that all owners find, so that one of them sends it, also when the one that
 * counted dies. Silences and acknowledgements are checked when a step is due: the clock goes on meanwhile. Only people on call
 * have their time from the end of a silence.
 */

import type { Acknowledgement } from "#alert/acks/acknowledgement.ts";
import { ClockJumpDetector } from "#alert/clock-jump.ts";
import type { EscalationPolicy } from "#alert/escalation-policy.ts";
import type { AlertEvent, EventState } from "#alert/event.ts";
import { isLater } from "#alert/incident.ts";
import { INFO, type Level, OK } from "#alert/level.ts";
import {
  CLOCK_JUMP_MS,
  DATA_DELAY_MAX_MS,
  REMINDER_FORGET_MS,
  STEPS_LOOK_MS,
  STEPS_MAX,
} from "#alert/limits.ts";
import type { DeferredEvent, DeferredStore, EventPosition, SendEnd } from "#alert/ports.ts";
import type { Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import type { Time } from "#lib/time.ts";
import type { ActiveHandler } from "../active-handler.ts";
import { isUnderWay, type Sendable, sendOff } from "../retry/in-flight-deadline.ts";
import { PersistentEventTable } from "../retry/persistent-event-table.ts";
import { keyOf } from "../retry/retry-store.ts";
import { PeopleInLine } from "./escalation-order.ts";

export interface StepsHost {
  readonly clock: Clock;
  readonly log: Log;
  /** Absent: what handlers wait for is forgotten with the process. */
  readonly store: DeferredStore | undefined;
  find(topic: string, handlerId: string): ActiveHandler | undefined;
  /** Handlers with steps that are attached to a topic. */
  handlers(topic: string): readonly ActiveHandler[];
  stateOf(topic: string, id: string): EventState | undefined;
  /** Does somebody have the alert? */
  holderOf(topic: string, id: string): Pick<Acknowledgement, "via" | "who"> | undefined;
  isSilenced(event: AlertEvent): boolean;
  /** May the event have been sent before this member took it in? */
  mayBeSent(event: AlertEvent): boolean;
  /** Something of the ID waits to be sent to the handler anyway. */
  isOwed(event: AlertEvent, handlerId: string): boolean;
  /** Is a notification of the event's ID by the handler on its way? */
  isTelling(event: AlertEvent, handlerId: string): boolean;
  /** Does this member say when steps of the topic are due? See `Ownership.isHomeOwner`. */
  isOwner(topic: string): boolean;
  /** The newest event of an ID that a handler has sent, on whatever member. */
  lastTold(event: AlertEvent, handlerId: string): EventPosition | undefined;
  /**
   * Sends a step, once, whichever owners ask for it. The event is later than `since`, and than the last one that the handler
   * sent.
   */
  send(event: AlertEvent, handlerId: string, since: Time): void;
}

/** The fate of an event that a handler with steps wants: it is sent now, or not, because … */
export type StepVerdict =
  | "now"
  /** … the handler's time comes later. */
  | "later"
  /** … somebody has the alert. */
  | "taken"
  /** … the handler knows of the alert, which is no worse than it was. */
  | "known"
  /** … the alert is over, and the handler never sent it. */
  | "unheard"
  /** … the alert is over, and the handler is about to say so: hosts that share an event ID recover one after the other. */
  | "ending";

/** A notification that will be sent unless somebody takes the alert. */
export interface PlannedStep {
  readonly handler: string;
  readonly at: Time;
}

/**
 * `since`: when the time before the first step began to count. `told`: the worst level that the handler has sent, OK for none;
 * INFO where it may have sent the alert.
 */
interface Entry extends DeferredEvent, Sendable {
  /** The newest of the ID that the handler wants. */
  event: AlertEvent;
  since: number;
  told: Level;
  /** When the last step was sent, by the wall clock; absent: none since `since`. */
  toldAt: number | undefined;
  /** The newest event that the handler had sent at the last check. */
  last: EventPosition | undefined;
  lateMs: number;
  /** The alert is over, and the handler's last notification, if it had any, is to say so. */
  isOver: boolean;
  /** The handler is to notify although somebody has the alert, and whatever its own times are. */
  isAsked: boolean;
  /** `since` has moved on with a silence, and is to be written when that ends. */
  isPutOff: boolean;
  /** Somebody has tried to send its first step. */
  isBegun: boolean;
  /** Since when there is no such handler, monotonic, ms. */
  absentSince: number | undefined;
}

export class Steps {
  readonly #host: StepsHost;
  readonly #kept: PersistentEventTable<Entry>;
  readonly #clockSteps: ClockJumpDetector;
  readonly #line: PeopleInLine<Entry>;

  constructor(host: StepsHost) {
    this.#host = host;
    const { clock, handlers, lastTold, log, store } = host;
    this.#line = new PeopleInLine({
      clock,
      handlers,
      lastTold,
      entryOf: (event, handler) => this.#kept.get(keyOf(event, handler)),
      dueAt: (entry) => this.#dueAt(entry, this.#policyOf(entry)),
      isFree: (entry) => this.#mayGo(entry),
      write: (entry) => this.#write(entry),
    });
    this.#clockSteps = new ClockJumpDetector(clock);
    this.#kept = new PersistentEventTable({
      clock,
      log,
      store,
      lookEveryMs: STEPS_LOOK_MS,
      look: () => {
        this.#followClock();
        if (this.#clockSteps.isBehind) return;
        for (const entry of [...this.#kept.all()]) this.#look(entry);
      },
    });
    this.#kept.load(({ event, handler, since, told = OK, toldAt, last, lateMs = 0 }) => {
      const known = { event, handler, since, told, toldAt, last, isOver: event.level === OK };
      return { key: keyOf(event, handler), entry: { ...NEW, ...known, lateMs } };
    });
  }

  /** Handlers are attached and what an earlier start left is taken up: steps may be sent from now on. */
  open(): void {
    this.#kept.open();
  }

  close(): void {
    this.#kept.close();
  }

  settled(): Promise<void> {
    return this.#kept.settled();
  }

  get isNone(): boolean {
    return this.#kept.size === 0;
  }

  /** An event came that the handler wants. `isSilenced`: it is not sent now, whatever the verdict. */
  took(event: AlertEvent, handler: ActiveHandler, isSilenced: boolean): StepVerdict {
    const { identity, escalation: steps } = handler;
    if (steps === undefined && this.#kept.size === 0) return "now";
    const entry = this.#kept.get(keyOf(event, identity.id));
    if (steps === undefined && (event.level !== OK || entry === undefined)) {
      if (entry !== undefined && !isSilenced) sendOff(entry, this.#host.clock);
      return "now";
    }
    if (entry !== undefined) {
      if (event.level !== OK && this.#host.mayBeSent(event)) this.#mayBeTold(entry);
      if (this.#isPast(event)) return this.#ofPast(event, entry, isSilenced);
    }
    if (event.level === OK) return this.#recovered(event, identity.id, entry);
    const verdict = this.#openedOrGoesOn(event, identity.id, entry, steps);
    const known = this.#kept.get(keyOf(event, identity.id));
    if (verdict !== "now" || known === undefined) return verdict;
    if (this.#host.mayBeSent(event)) this.#mayBeTold(known);
    if (!isSilenced) this.#sendOff(known);
    return verdict;
  }

  /** The handler may have notified, so that it has to say when the alert is over. The next start must know that, too. */
  #mayBeTold(entry: Entry): void {
    if (entry.told !== OK) return;
    entry.told = INFO;
    this.#write(entry);
  }

  /** Has something newer come of its ID? After a start events are taken up that other handlers still have to send. */
  #isPast({ topic, id, time }: AlertEvent): boolean {
    const state = this.#host.stateOf(topic, id);
    return state !== undefined && isLater(state.time, time);
  }

  /** The alert has gone on, ended or come back since then: its steps stay as they are. */
  #ofPast(event: AlertEvent, entry: Entry, isSilenced: boolean): StepVerdict {
    const { handler, isOver, toldAt } = entry;
    if (event.level !== OK) return toldAt === undefined ? "later" : "known";
    const last = this.#host.lastTold(event, handler);
    // The handler has sent the alert that came after this end.
    const isBack = !isOver && toldAt !== undefined;
    if (isBack || (last !== undefined && isLater(last.time, event.time))) return "known";
    if (!this.#isAnEnd(event, last)) return "unheard";
    // The next end stands for this one.
    if (isSilenced) this.#mayBeTold(entry);
    return "now";
  }

  #openedOrGoesOn(
    event: AlertEvent,
    handler: string,
    entry: Entry | undefined,
    steps: EscalationPolicy | undefined,
  ): StepVerdict {
    const isNew = entry === undefined || entry.isOver;
    const afterMs = steps?.afterMs(this.#beganMs(event, entry)) ?? 0;
    if (isNew && afterMs === Number.POSITIVE_INFINITY) return "later";
    // No alert is lost where there is no room: it is sent too early.
    if (isNew && this.#kept.size >= STEPS_MAX) return "now";
    const known = isNew ? this.#add(event, handler) : this.#renew(entry, event);
    const holder = this.#host.holderOf(event.topic, event.id);
    if (holder !== undefined) {
      const isBack = isNew && (entry?.isOver === true || this.#knowsTheEnd(event, handler));
      return isBack && this.#reaches(holder, event, handler) ? "now" : "taken";
    }
    if (known.toldAt === undefined) return afterMs > 0 || this.#isUnderWay(known) ? "later" : "now";
    return event.level > known.told ? "now" : "known";
  }

  /**
   * When an incident began, alike on all members: by its data, unless that is far from the wall clock, as for what is read late.
   */
  #beganMs({ topic, id, time }: AlertEvent, entry: Entry | undefined): number {
    const { clock, stateOf } = this.#host;
    const { since } = stateOf(topic, id)?.incident ?? { since: time };
    const counted = entry?.since || clock.now().ms;
    return Math.abs(since.ms - counted) < DATA_DELAY_MAX_MS ? since.ms : counted;
  }

  /** Was the handler's last notification that the alert was over, before it came back? */
  #knowsTheEnd(event: AlertEvent, handler: string): boolean {
    const last = this.#host.lastTold(event, handler);
    const { since } = this.#host.stateOf(event.topic, event.id)?.incident ?? {};
    return last?.level === OK && since !== undefined && !isLater(since, last.time);
  }

  /** Does the handler reach the person who has the alert? Where that is not known, each one may. */
  #reaches({ via, who }: Pick<Acknowledgement, "via" | "who">, event: AlertEvent, handler: string) {
    if (via !== undefined) return via === handler;
    const people = this.#host
      .handlers(event.topic)
      .map(({ escalation: steps }) => steps?.onCall?.person);
    return !people.includes(who) || this.#policyOf({ event, handler })?.onCall?.person === who;
  }

  #renew(entry: Entry, event: AlertEvent): Entry {
    const isChange = entry.event.level !== event.level;
    entry.event = event;
    // Where a task raises an event for each point, the newest text is not worth a write.
    if (isChange) this.#write(entry);
    return entry;
  }

  /** Has the handler notified of the alert, as a step or because somebody asked it to? Then it also sends the recovery. */
  hasAnswered(event: AlertEvent, handler: string): boolean {
    if (this.#kept.size === 0) return false;
    return (this.#kept.get(keyOf(event, handler))?.told ?? OK) !== OK;
  }

  /** A step of the handler was raised, here or by another owner. */
  begun(event: AlertEvent, handler: string): void {
    if (this.#kept.size === 0) return;
    const entry = this.#kept.get(keyOf(event, handler));
    if (entry === undefined || this.#isOfBefore(event)) return;
    this.#sendOff(entry);
    if (event.level !== OK && this.#host.mayBeSent(event)) this.#mayBeTold(entry);
  }

  /**
   * Is it the recovery of an alert that the handler never sent? Then there is nothing to send. Called when it is the event's
   * turn.
   */
  isUnheard(event: AlertEvent, handler: string): boolean {
    if (event.level !== OK || this.#kept.size === 0) return false;
    const entry = this.#kept.get(keyOf(event, handler));
    // For the end of an earlier alert, that was decided when the end came.
    return entry !== undefined && !this.#isOfBefore(event) && !this.#wasTold(event, entry);
  }

  /** Called on every owner when a notification has ended, whichever member sent it. */
  ended(event: AlertEvent, handler: string, end: SendEnd): void {
    if (this.#kept.size === 0) return;
    const entry = this.#kept.get(keyOf(event, handler));
    if (entry === undefined) return;
    if (this.#isOfBefore(event)) {
      // The entry may have waited for this very event.
      if (!this.#host.isTelling(event, handler)) entry.underWayUntil = 0;
      return;
    }
    entry.underWayUntil = 0;
    if (event.level === OK) {
      if (entry.isOver) this.#forget(entry);
    } else if (end === "told") {
      this.#told(entry, event.level);
    } else if (end === "failed") this.#mayBeTold(entry);
  }

  /** The person who has an alert wants this handler to notify. */
  ask(topic: string, id: string, handler: string): void {
    const state = this.#host.stateOf(topic, id);
    if (state === undefined || state.level === OK) return;
    const entry =
      this.#kept.get(keyOf({ topic, id }, handler)) ?? this.#add(eventOf(topic, state), handler);
    entry.isAsked = true;
    entry.last = this.#host.lastTold(entry.event, handler);
  }

  /** An alert got worse, which ended its acknowledgement: times count anew, but the handler `first` notifies at once. */
  restart(topic: string, id: string, first: string | undefined): void {
    for (const { identity } of this.#host.handlers(topic)) {
      const entry = this.#kept.get(keyOf({ topic, id }, identity.id));
      if (entry === undefined || entry.isOver) continue;
      entry.toldAt = undefined;
      entry.lateMs = 0;
      entry.isBegun = false;
      entry.since = identity.id === first ? AT_ONCE : this.#host.clock.now().ms;
      this.#write(entry);
    }
  }

  /** The state of an alert came from another member: this one may have to go on with its steps. */
  learned(topic: string, state: EventState): void {
    for (const handler of this.#host.handlers(topic)) {
      const { id } = handler.identity;
      const entry = this.#kept.get(keyOf({ topic, id: state.id }, id));
      if (state.level === OK) {
        if (entry !== undefined && !entry.isOver) this.#forget(entry);
        continue;
      }
      const event = eventOf(topic, state);
      if (entry !== undefined || handler.match(event, OK).kind !== "matches") continue;
      const afterMs = handler.escalation?.afterMs(this.#beganMs(event, undefined));
      if (afterMs !== Number.POSITIVE_INFINITY) this.#add(event, id);
    }
  }

  /** Steps that are planned for an alert unless somebody has it, the next first. */
  planned(topic: string, id: string): readonly PlannedStep[] {
    if (this.#kept.size === 0) return [];
    const planned: PlannedStep[] = [];
    for (const { identity, escalation: steps } of this.#host.handlers(topic)) {
      const entry = this.#kept.get(keyOf({ topic, id }, identity.id));
      if (entry === undefined || entry.isOver || steps === undefined) continue;
      const ms = this.#dueAt(entry, steps);
      if (ms !== Number.POSITIVE_INFINITY) {
        const at = Math.max(Math.round(ms), this.#host.clock.now().ms);
        planned.push({ handler: identity.id, at: { ms: at, ns: 0 } });
      }
    }
    return planned.sort((a, b) => a.at.ms - b.at.ms);
  }

  /** The waits for alerts of which the handler will notify, one for each. */
  *waits(topic: string, handler: string): Iterable<{ reason: "step"; nextMs: number }> {
    const steps = this.#host.find(topic, handler)?.escalation;
    const now = this.#host.clock.now().ms;
    for (const entry of this.#kept.all()) {
      if (entry.event.topic !== topic || entry.handler !== handler) continue;
      if (entry.isOver || entry.toldAt !== undefined || this.#isUnderWay(entry)) continue;
      yield { reason: "step", nextMs: Math.max(0, this.#dueAt(entry, steps) - now) };
    }
  }

  forgetTopic(topic: string): void {
    this.#kept.forgetTopic(topic);
  }

  /** See `KeptEvents`. */
  renameHandlers(topic: string, ids: ReadonlyMap<string, string>): void {
    this.#kept.renameHandlers(topic, ids);
  }

  forgetHandler(topic: string, handler: string): void {
    this.#kept.forgetHandler(topic, handler);
  }

  #recovered(event: AlertEvent, handler: string, entry: Entry | undefined): StepVerdict {
    if (entry === undefined) {
      return this.#isAnEnd(event, this.#host.lastTold(event, handler)) ? "now" : "unheard";
    }
    if (!this.#isUnderWay(entry) && !this.#wasTold(event, entry)) {
      this.#forget(entry);
      return "unheard";
    }
    if (entry.isOver && isLater(event.time, entry.event.time)) return "ending";
    entry.isOver = true;
    entry.event = event;
    this.#write(entry);
    return "now";
  }

  /** Does a recovery end what the handler has sent? An earlier start knew, and was sending it. */
  #isAnEnd(event: AlertEvent, last: EventPosition | undefined): boolean {
    return (last?.level ?? OK) !== OK || this.#host.mayBeSent(event);
  }

  #wasTold(event: AlertEvent, { handler, told }: Entry): boolean {
    return told !== OK || (this.#host.lastTold(event, handler)?.level ?? OK) !== OK;
  }

  /** The time before the first step counts from the beginning of the incident, as far as the data shows that. */
  #add(event: AlertEvent, handler: string): Entry {
    const { clock } = this.#host;
    const { since = event.time } = this.#host.stateOf(event.topic, event.id)?.incident ?? {};
    const line = this.#policyOf({ event, handler })?.onCall;
    const began = line === undefined ? since : this.#line.beganAt(event, line, since);
    const passedMs = Math.max(0, event.time.ms - began.ms);
    // Nobody has looked at the clock lately.
    if (this.#kept.size === 0) this.#clockSteps.begin();
    const entry: Entry = {
      event,
      handler,
      since: clock.now().ms - passedMs,
      told: OK,
      toldAt: undefined,
      ...NEW,
      last: undefined,
      isOver: false,
    };
    this.#kept.set(keyOf(event, handler), entry);
    if (!this.#wasToldElsewhere(entry)) this.#write(entry);
    return entry;
  }

  #told(entry: Entry, level: Level): void {
    entry.isAsked = false;
    // Before the first step it is not known for sure.
    if (entry.toldAt === undefined || level > entry.told) entry.told = level;
    entry.toldAt = this.#host.clock.now().ms;
    entry.last = this.#host.lastTold(entry.event, entry.handler);
    this.#write(entry);
  }

  /** Has another owner sent a step whose outcome did not reach this one? Then the entry takes it over. */
  #wasToldElsewhere(entry: Entry): boolean {
    const last = this.#host.lastTold(entry.event, entry.handler);
    if (last === undefined || last.level === OK) return false;
    // It was sent in an earlier incident, while the sender's clock was ahead.
    const newest = this.#host.stateOf(entry.event.topic, entry.event.id)?.time ?? entry.event.time;
    if (last.time.ms - newest.ms > DATA_DELAY_MAX_MS) return false;
    const isNews =
      entry.last === undefined
        ? !isLater(this.#beganAt(entry.event), last.time)
        : isLater(last.time, entry.last.time);
    if (!isNews) return false;
    this.#putOffNext(entry);
    this.#told(entry, last.level);
    return true;
  }

  /** Was it raised before the alert came back? Then its way to the receiver says nothing of the alert. */
  #isOfBefore(event: AlertEvent): boolean {
    return isLater(this.#beganAt(event), event.time);
  }

  /** When the alert began, or came back last; by its data. */
  #beganAt({ topic, id, time }: AlertEvent): Time {
    const { incident, time: newest = time } = this.#host.stateOf(topic, id) ?? {};
    return incident?.back ?? incident?.since ?? newest;
  }

  #isUnderWay(entry: Entry): boolean {
    return isUnderWay(entry, this.#host.clock);
  }

  #write({ event, handler }: Entry): void {
    this.#kept.write(keyOf(event, handler));
  }

  #forget({ event, handler }: Entry): void {
    this.#kept.forget(keyOf(event, handler));
  }

  /** Times count on when the wall clock is set back, also while no process ran. */
  #followClock(): void {
    const backMs = this.#clockSteps.backMs();
    const now = this.#host.clock.now().ms;
    for (const entry of this.#kept.all()) {
      const { since, toldAt = 0 } = entry;
      if (backMs === 0 && Math.max(since, toldAt) <= now + CLOCK_JUMP_MS) continue;
      if (since !== AT_ONCE) entry.since = Math.min(now, since - backMs);
      if (entry.toldAt !== undefined) entry.toldAt = Math.min(now, toldAt - backMs);
      this.#write(entry);
    }
  }

  #look(entry: Entry): void {
    const { clock, find, send, stateOf } = this.#host;
    const { event, handler } = entry;
    if (entry.isOver || this.#isUnderWay(entry)) return;
    const level = stateOf(event.topic, event.id)?.level;
    if (level === OK) {
      // It ended while there was no such handler, and the next alert is another one.
      this.#forget(entry);
      return;
    }
    const now = clock.now().ms;
    const attached = find(event.topic, handler);
    if (attached === undefined) {
      // Its task may be started again.
      entry.absentSince ??= clock.monoMs();
      if (clock.monoMs() - entry.absentSince > REMINDER_FORGET_MS) this.#forget(entry);
      return;
    }
    entry.absentSince = undefined;
    const line = entry.isAsked ? undefined : attached.escalation?.onCall;
    if (line !== undefined && entry.since !== AT_ONCE && this.#host.isSilenced(event)) {
      // The turns of people on call are counted from the end of the silence.
      if (!this.#line.isUntold(entry, line)) return;
      entry.since = now;
      entry.isPutOff = true;
      return;
    }
    if (entry.isPutOff) {
      entry.isPutOff = false;
      this.#write(entry);
    }
    if (!this.#mayGo(entry) || (line !== undefined && this.#line.isBehind(entry, line))) return;
    if (this.#wasToldElsewhere(entry)) return;
    this.#sendOff(entry);
    send(event, handler, this.#beganAt(event));
  }

  /** Is a step due, and does nothing speak against it? */
  #mayGo(entry: Entry): boolean {
    const { clock, find, stateOf } = this.#host;
    const { event, handler, isAsked, isOver } = entry;
    const attached = find(event.topic, handler);
    if (attached === undefined || isOver || this.#isUnderWay(entry)) return false;
    if (!isAsked && !(clock.now().ms >= this.#dueAt(entry, attached.escalation))) return false;
    // Where the level is another one by now, the handler does not want that level.
    return stateOf(event.topic, event.id)?.level === event.level && this.#isFree(entry, attached);
  }

  #sendOff(entry: Entry): void {
    this.#putOffNext(entry);
    sendOff(entry, this.#host.clock);
  }

  /** The next person's time begins with the first attempt to notify this one. Later attempts, which can be many, put off nobody. */
  #putOffNext(entry: Entry): void {
    const line = this.#policyOf(entry)?.onCall;
    if (line === undefined || entry.isBegun) return;
    entry.isBegun = true;
    // An earlier start has tried it.
    if (!this.#host.isOwed(entry.event, entry.handler)) this.#line.notifies(entry, line);
  }

  #policyOf({ event, handler }: Pick<Entry, "event" | "handler">): EscalationPolicy | undefined {
    return this.#host.find(event.topic, handler)?.escalation;
  }

  /** When the handler is to notify next, by the wall clock; infinite: never. `steps`: absent when it has lost them meanwhile. */
  #dueAt(entry: Entry, steps: EscalationPolicy | undefined): number {
    const { event, since, told, toldAt } = entry;
    if (toldAt !== undefined) {
      // It got worse during a silence, or while the handler was sending the level before.
      if (event.level > told) return toldAt;
      return toldAt + (steps?.repeatMs ?? Number.POSITIVE_INFINITY);
    }
    if (steps === undefined) return AT_ONCE;
    if (since === AT_ONCE) return since;
    return since + entry.lateMs + steps.afterMs(this.#beganMs(entry.event, entry));
  }

  #isFree({ event, handler, isAsked }: Entry, { match }: ActiveHandler): boolean {
    const { holderOf, isOwed, isOwner, isSilenced } = this.#host;
    if (!isOwner(event.topic) || isOwed(event, handler)) return false;
    if (isAsked) return true;
    if (holderOf(event.topic, event.id) !== undefined || isSilenced(event)) return false;
    return match(event, OK).kind === "matches";
  }
}

const NEW = {
  underWayUntil: 0,
  isAsked: false,
  isBegun: false,
  isPutOff: false,
  absentSince: undefined,
  lateMs: 0,
} as const;

/** In place of when the time before the first step began: it is over. */
const AT_ONCE = 0;

/** As far as a topic remembers it. */
export function eventOf(
  topic: string,
  { tags = {}, name = "", task = "", incident: _, ...known }: EventState,
): AlertEvent {
  const unknown = { category: "", group: "", fields: {}, series: null };
  return { ...unknown, ...known, topic, tags, name, taskName: task, recoverable: true, hops: 0 };
}
