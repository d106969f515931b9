/**
 * Events that handlers are owed: `match` passed them, and something keeps them from being sent.
 *
 * Of each event ID a handler is owed the newest event only, whatever stands in the way: a silence, a receiver that is off or
 * refuses the credentials, a handler that cannot run. Every owner of a topic keeps this on disk. When the way is free again, the
 * event goes through `Ownership`, like a new one, so that one owner sends it; unless the handler has sent that level already,
 * because then nothing has changed for its receiver. Where that is in doubt, the event is sent.
 */

import type { AlertEvent } from "#alert/event.ts";
import { type Level, OK } from "#alert/level.ts";
import { DEFERRED_AGE_MAX_MS, ORDERED_EVENTS_MAX, RECONCILE_TICK_MS } from "#alert/limits.ts";
import type { DeferredEvent, DeferredStore, SendEnd } from "#alert/ports.ts";
import type { Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import { compareTime } from "#lib/time.ts";
import { PEOPLE_TOPIC } from "#oncall/notifications/shift-notification-event.ts";
import type { WaitReason } from "../reports/waits.ts";
import { isUnderWay, type Sendable, sendOff } from "./in-flight-deadline.ts";
import { PersistentEventTable } from "./persistent-event-table.ts";
import {
  isSuspect,
  ReceiverBackoff,
  type Retry,
  handlerKey as troubleKey,
} from "./receiver-backoff.ts";
import { RetryBudget } from "./retry-budget.ts";
import { keyOf } from "./retry-store.ts";

export interface OwedHost {
  readonly clock: Clock;
  readonly log: Log;
  readonly store: DeferredStore;
  /** Changes whenever an event may be silenced that was not before, or the other way round. */
  silencesChangedAt(): number;
  /** May the handler send the event now? `told`: as in `OwedEvent`. */
  isFree(event: AlertEvent, handler: string, told: Level | undefined): Free;
  tell(event: AlertEvent, handler: string): void;
  /** Is a notification of the event's ID by the handler on its way? */
  isTelling(event: AlertEvent, handler: string): boolean;
  /** Does another live member keep what its handlers are owed? */
  isElsewhere(event: AlertEvent): boolean;
  /** The number of events for which the handler's queue has room. */
  freePlaces(topic: string, handler: string): number;
  /** The present state of the event's ID if its level has changed since: this member may have missed an event. */
  missedAfter(event: AlertEvent): AlertEvent | undefined;
  /** Does the handler put events together in one message? Then one message tries them all. */
  areTogether(topic: string, handler: string): boolean;
  /** The handler does not send the event any more. */
  dropped(event: AlertEvent, handler: string, why: Dropped): void;
}

/** `never`: the handler does not want the event any more. `absent`: there is no such handler now. */
export type Free = "yes" | "not yet" | "never" | "absent";

/** The reason why an owed event is never sent. `known`: the receiver knows this level already. `given up`: it waited too long. */
export type Dropped = "unwanted" | "known" | "deleted" | "given up";

export interface HeldUp {
  /** See `keyOf` in `receiver-backoff.ts`. */
  readonly key: string;
  readonly isSending: boolean;
}

export interface Waiting {
  readonly reason: WaitReason;
  readonly nextMs?: number;
}

interface Entry extends DeferredEvent, Retry, Sendable {
  event: AlertEvent;
  since: number;
  told: Level | undefined;
  /** The receiver did not refuse the event, but could not be reached: newer ones wait here, too. */
  isHeldUp: boolean;
  /** The event waits because a receiver failed, and for nothing else since it came. */
  isRetried: boolean;
}

export class OwedEvents {
  readonly #host: OwedHost;
  readonly #kept: PersistentEventTable<Entry>;
  readonly #troubles: ReceiverBackoff;
  #lookedAt = Number.NaN;
  #givenUp = 0;

  constructor(host: OwedHost) {
    this.#host = host;
    this.#troubles = new ReceiverBackoff(host.clock);
    this.#kept = new PersistentEventTable({
      ...host,
      lookEveryMs: RECONCILE_TICK_MS,
      look: () => this.#look(),
    });
    this.#kept.load((owed) =>
      owed.row === undefined
        ? { key: keyOf(owed.event, owed.handler), entry: { ...owed, ...UNTRIED } }
        : undefined,
    );
  }

  events(): readonly AlertEvent[] {
    return [...this.#kept.all()].map(({ event }) => event);
  }

  /** See `KeptEvents`. */
  eventsFor(topic: string, handler: string): readonly AlertEvent[] {
    return this.#kept.eventsFor(topic, handler);
  }

  get size(): number {
    return this.#kept.size;
  }

  /** The reason why each event that waits for the handler is not sent now. */
  *waits(topic: string, handler: string): Iterable<Waiting> {
    const nextMs = this.#troubles.waitMs(topic, handler);
    for (const entry of this.#kept.all()) {
      if (entry.event.topic !== topic || entry.handler !== handler || this.#isUnderWay(entry))
        continue;
      const { event, told } = entry;
      const isSilenced = this.#host.isFree(event, handler, told) === "not yet";
      if (entry.tries === 0 || isSilenced) yield { reason: "silence" };
      else yield { reason: entry.isHeldUp ? "failed" : "refused", nextMs };
    }
  }

  /** Events that nothing but a receiver in trouble holds up, by handler; `isSending`: they are tried right now. */
  *heldUp(): Iterable<HeldUp> {
    for (const entry of this.#kept.all()) {
      if (!entry.isRetried || !entry.isHeldUp) continue;
      const key = troubleKey(entry.event.topic, entry.handler);
      yield { key, isSending: this.#isUnderWay(entry) };
    }
  }

  /** Nobody is owed anything, and no handler was in trouble lately. */
  get isNothing(): boolean {
    return this.#kept.size === 0 && this.#troubles.isEmpty;
  }

  /** Events that were owed for too long, or too many. */
  get givenUp(): number {
    return this.#givenUp;
  }

  /**
   * Starts to send owed events: handlers are attached, and events of an earlier start are taken up. Where other members own a
   * topic, too, the first check comes a moment later, when they have reported its present states.
   */
  open(): void {
    if (!this.events().some((event) => this.#host.isElsewhere(event))) this.#look();
    this.#kept.open();
  }

  close(): void {
    this.#kept.close();
  }

  /** Resolves when what is owed so far is on disk, or with others; rejects when the disk refuses it. */
  settled(): Promise<void> {
    return this.#kept.settled((event) => this.#host.isElsewhere(event));
  }

  /** Is the handler owed an event of this ID? */
  of(event: Pick<AlertEvent, "topic" | "id">, handler: string): DeferredEvent | undefined {
    return this.#kept.size === 0 ? undefined : this.#kept.get(keyOf(event, handler));
  }

  /** Keeps a newer event of an ID, which cannot be sent now. `told`: the level that the handler knows; `undefined`: in doubt. */
  withhold(event: AlertEvent, handler: string, told: Level | undefined): void {
    this.#keep(event, handler, told).underWayUntil = 0;
  }

  /** Does the handler's receiver answer nothing? Then an event takes the place of what waits of its ID. */
  isHeldUp(event: AlertEvent, handler: string): boolean {
    const entry = this.#kept.get(keyOf(event, handler));
    if (entry?.isHeldUp !== true || this.#isUnderWay(entry)) return false;
    return !this.#troubles.mayTry(event.topic, handler);
  }

  /** The level of the event of this ID that is on its way to the handler in place of an owed one. */
  levelUnderWay(event: AlertEvent, handler: string): Level | undefined {
    const entry = this.#kept.get(keyOf(event, handler));
    return entry !== undefined && this.#isUnderWay(entry) ? entry.event.level : undefined;
  }

  /** An event of an ID that is owed is on its way. */
  underWay(event: AlertEvent, handler: string): void {
    const entry = this.#kept.get(keyOf(event, handler));
    if (entry === undefined) return;
    if (event.owedTo === undefined) this.#replace(entry, event);
    // The notification may arrive before the owners know its outcome: a recovery that comes meanwhile is news.
    else this.#learn(entry, undefined);
    sendOff(entry, this.#host.clock);
  }

  /** The receiver may know another level of this ID than was noted. */
  doubt(event: AlertEvent, handler: string): void {
    const entry = this.#kept.get(keyOf(event, handler));
    if (entry !== undefined) this.#learn(entry, undefined);
  }

  /** The handler is not owed the event of this ID any more. */
  forget(event: Pick<AlertEvent, "topic" | "id">, handler: string): void {
    this.#kept.forget(keyOf(event, handler));
  }

  /** The topic was deleted; `before`: but for events stamped after it. */
  forgetTopic(topic: string, before?: number): void {
    this.#kept.forgetTopic(topic, before);
  }

  forgetHandler(topic: string, handler: string): void {
    for (const entry of [...this.#kept.all()]) {
      if (entry.event.topic === topic && entry.handler === handler) this.#drop(entry, "deleted");
    }
    this.#troubles.forget(topic, handler);
  }

  /**
   * Is it the recovery of an alert that the handler never sent? Then there is nothing to send. Called when it is the event's
   * turn.
   */
  isUnheard(event: AlertEvent, handler: string): boolean {
    return event.level === OK && this.of(event, handler)?.told === OK;
  }

  /**
   * Called on every owner when a notification has ended. `isCurrent`: the event has the present level of its ID, or is the
   * newest.
   */
  ended(event: AlertEvent, handler: string, end: SendEnd, isCurrent: boolean): void {
    const entry = this.#kept.get(keyOf(event, handler));
    if (end === "overtaken") {
      if (entry !== undefined && !isOlder(event, entry.event)) this.forget(event, handler);
      return;
    }
    if (end === "told") {
      if (entry !== undefined) this.#told(entry, event);
      this.#troubles.recordSuccess(event.topic, handler, entry);
      if (this.#kept.size === 0) this.#troubles.clear();
      return;
    }
    if (entry === undefined) {
      if (!isCurrent) return;
      const kept = this.#keep(event, handler, undefined);
      kept.isRetried = end === "failed";
      this.#failed(kept, end);
    } else if (!isOlder(event, entry.event)) {
      // An event that is sent late once more must be later than this time.
      if (isOlder(entry.event, event)) this.#replace(entry, event);
      this.#failed(entry, end);
    } else this.#learn(entry, undefined);
  }

  /** See `KeptEvents`. */
  renameHandlers(topic: string, ids: ReadonlyMap<string, string>): void {
    this.#kept.renameHandlers(topic, ids);
  }

  /** The handler or its service was defined anew: what it is owed need not wait. */
  retry(topic: string, handler: string): void {
    this.#troubles.reset(topic, handler);
    for (const entry of this.#kept.all()) {
      if (entry.event.topic !== topic || entry.handler !== handler) continue;
      entry.tries = Math.min(entry.tries, 1);
    }
    this.#lookedAt = Number.NaN;
  }

  #told(entry: Entry, event: AlertEvent): void {
    if (isOlder(event, entry.event)) this.#learn(entry, event.level);
    else this.forget(entry.event, entry.handler);
  }

  #failed(entry: Entry, end: "failed" | "refused"): void {
    // The attempts may have reached the receiver nevertheless.
    this.#learn(entry, undefined);
    entry.underWayUntil = 0;
    entry.isHeldUp = end === "failed";
    this.#troubles.recordFailure(entry);
  }

  #keep(event: AlertEvent, handler: string, told: Level | undefined): Entry {
    const key = keyOf(event, handler);
    const known = this.#kept.get(key);
    if (known !== undefined) {
      known.told = told;
      this.#replace(known, event);
      return known;
    }
    if (this.#kept.size >= ORDERED_EVENTS_MAX) this.#giveUpOldest();
    const since = this.#host.clock.now().ms;
    const entry = { event, handler, told, since, ...UNTRIED };
    this.#kept.set(key, entry);
    this.#kept.write(key);
    return entry;
  }

  #replace(entry: Entry, event: AlertEvent): void {
    entry.event = event;
    this.#kept.write(keyOf(event, entry.handler));
  }

  #isUnderWay(entry: Entry): boolean {
    return isUnderWay(entry, this.#host.clock);
  }

  #learn(entry: Entry, told: Level | undefined): void {
    if (entry.told === told) return;
    entry.told = told;
    this.#kept.write(keyOf(entry.event, entry.handler));
  }

  #giveUpOldest(): void {
    const [oldest] = this.#kept.all();
    if (oldest !== undefined) this.#drop(oldest, "given up");
  }

  /** Sends events that were silenced when silences have changed, and tries a handler that was in trouble with a few events. */
  #look(): void {
    const changedAt = this.#host.silencesChangedAt();
    const mayBeFree = changedAt !== this.#lookedAt;
    this.#lookedAt = changedAt;
    if (!mayBeFree && this.#troubles.isEmpty) return;
    const tried = new Map<string, Entry[]>();
    const failing = new Set<string>();
    const places = new RetryBudget((topic, handler) => this.#host.freePlaces(topic, handler));
    for (const entry of [...this.#kept.all()]) {
      if (entry.tries > 0) failing.add(troubleKey(entry.event.topic, entry.handler));
      if (this.#isUnderWay(entry)) continue;
      const { handler } = entry;
      const { topic } = entry.event;
      if (entry.tries === 0) {
        if (mayBeFree) this.#release(entry, places);
        continue;
      }
      const key = troubleKey(topic, handler);
      const areTogether = this.#host.areTogether(topic, handler);
      const isUsual = areTogether || !isSuspect(entry);
      if (isUsual && this.#troubles.hasRecovered(topic, handler)) {
        this.#release(entry, places);
        continue;
      }
      if (this.#troubles.isBackingOff(entry) || !this.#troubles.mayTry(topic, handler)) continue;
      if (areTogether && !this.#troubles.probesSingly(topic, handler)) {
        this.#release(entry, places);
        continue;
      }
      const others = tried.get(key);
      if (others === undefined) tried.set(key, [entry]);
      else others.push(entry);
    }
    const chosen = [...tried].flatMap(([key, entries]) =>
      entries.sort((a, b) => a.tries - b.tries).slice(0, this.#troubles.probeCount(key)),
    );
    // Events that found no place go with the next look.
    if (mayBeFree && places.full.size > 0) this.#lookedAt = Number.NaN;
    this.#troubles.endRound(failing, places.full);
    for (const entry of chosen) this.#release(entry, places);
  }

  #release(entry: Entry, places: RetryBudget): void {
    const now = this.#host.missedAfter(entry.event);
    if (now !== undefined) this.#replace(entry, now);
    const { event, handler, told, tries } = entry;
    if (tries === 0 && this.#host.isTelling(event, handler)) {
      // Only its end says what the handler knows.
      this.#lookedAt = Number.NaN;
      return;
    }
    const isKnown = tries === 0 && told === event.level;
    const free = this.#host.isFree(event, handler, told);
    if (this.#isOutdated(entry, free)) this.#drop(entry, "given up");
    else if (free === "never") this.#drop(entry, "unwanted");
    else if (free === "yes" && isKnown) this.#drop(entry, "known");
    else if (free === "yes" && places.take(event.topic, handler)) {
      // The time of a silence does not count.
      if (tries === 0) entry.since = this.#host.clock.now().ms;
      sendOff(entry, this.#host.clock);
      this.#host.tell(event, handler);
    }
  }

  /**
   * An alert that goes on is news however long nobody could be notified, and a silence may be long. Notices to people are not.
   */
  #isOutdated({ event, since, tries }: Entry, free: Free): boolean {
    if (this.#host.clock.now().ms - since < DEFERRED_AGE_MAX_MS) return false;
    if (free === "absent" || event.topic === PEOPLE_TOPIC) return true;
    return event.level === OK && tries > 0;
  }

  #drop({ event, handler }: Entry, why: Dropped): void {
    if (why === "given up") this.#givenUp++;
    this.forget(event, handler);
    this.#host.dropped(event, handler, why);
  }
}

const UNTRIED = {
  underWayUntil: 0,
  tries: 0,
  failedAt: 0,
  isHeldUp: false,
  isRetried: false,
} as const;

function isOlder(a: AlertEvent, b: AlertEvent): boolean {
  return compareTime(a.time.ms, a.time.ns, b.time.ms, b.time.ns) < 0;
}
