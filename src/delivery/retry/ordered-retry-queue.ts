/**
 * Events for handlers that want every one: all of them, in order, not only the newest of an ID.
 *
 * The obstacles are the same as in `latest-retry-queue.ts`. While something of an ID is kept here, newer events of it are kept behind
 * it, and all go out one after the other when the way is free. An event that the receiver refuses while it takes the next one
 * will never be sent: it is given up and counted, like what is beyond the bound.
 */

import type { AlertEvent } from "#alert/event.ts";
import { type Level, OK } from "#alert/level.ts";
import {
  DEFERRED_AGE_MAX_MS,
  ORDERED_EVENTS_MAX,
  RECONCILE_TICK_MS,
  SUSPECT_TRIES,
} from "#alert/limits.ts";
import type { DeferredEvent, SendEnd } from "#alert/ports.ts";
import { compareTime } from "#lib/time.ts";
import { isUnderWay, type Sendable, sendOff } from "./in-flight-deadline.ts";
import type { HeldUp, OwedHost, Waiting } from "./latest-retry-queue.ts";
import { PersistentEventTable } from "./persistent-event-table.ts";
import {
  isSuspect,
  ReceiverBackoff,
  type Retry,
  handlerKey as troubleKey,
} from "./receiver-backoff.ts";
import { RetryBudget } from "./retry-budget.ts";

interface Entry extends DeferredEvent, Retry, Sendable {
  event: AlertEvent;
  since: number;
  readonly row: string;
  obstacle: Obstacle;
  /** See `OwedEvents`. */
  isRetried: boolean;
  /** The event was sent late, which may end as before: the next ones wait for that. */
  isReleased: boolean;
  /** The number of times that the receiver refused the event. */
  refusals: number;
}

/** The reason why an event waits: a silence, a failed attempt, or older events of its ID. */
export type Obstacle = "silenced" | "refused" | "behind others";

/** Entries of one event ID for one handler, the oldest first: refused ones, those under way, and those that wait. */
type Lane = Entry[];

export class OrderedRetryQueue {
  readonly #deps: Omit<OwedHost, "areTogether" | "isTelling" | "missedAfter">;
  readonly #lanes = new Map<string, Lane>();
  /** By row. */
  readonly #table: PersistentEventTable<Entry>;
  readonly #backoff: ReceiverBackoff;
  #silenceVersion = Number.NaN;
  #givenUp = 0;

  constructor(host: Omit<OwedHost, "areTogether" | "isTelling" | "missedAfter">) {
    this.#deps = host;
    this.#backoff = new ReceiverBackoff(host.clock);
    this.#table = new PersistentEventTable({
      ...host,
      lookEveryMs: RECONCILE_TICK_MS,
      look: () => this.#tick(),
    });
    this.#table.load(({ row, ...owed }) => {
      if (row === undefined) return undefined;
      const entry = { ...owed, row, ...NEW };
      this.#join(entry);
      return { key: row, entry };
    });
  }

  events(): readonly AlertEvent[] {
    return [...this.#table.all()].map(({ event }) => event);
  }

  /** See `KeptEvents`. */
  eventsFor(topic: string, handler: string): readonly AlertEvent[] {
    return this.#table.eventsFor(topic, handler);
  }

  get size(): number {
    return this.#table.size;
  }

  /** See `OwedEvents`. */
  *waits(topic: string, handler: string): Iterable<Waiting> {
    const nextMs = this.#backoff.waitMs(topic, handler);
    for (const [first, ...behind] of this.#lanes.values()) {
      if (first === undefined || first.event.topic !== topic || first.handler !== handler) continue;
      if (first.obstacle === "silenced") yield { reason: "silence" };
      else if (first.obstacle === "refused") {
        yield { reason: first.refusals > 0 ? "refused" : "failed", nextMs };
      }
      for (const _ of behind) yield { reason: "order" };
    }
  }

  /** See `OwedEvents`. */
  *heldUp(): Iterable<HeldUp> {
    for (const lane of this.#lanes.values()) {
      for (const entry of lane) {
        if (!entry.isRetried || entry.refusals > 0) continue;
        const key = troubleKey(entry.event.topic, entry.handler);
        yield { key, isSending: this.#isUnderWay(entry) };
      }
    }
  }

  get isNothing(): boolean {
    return this.#table.size === 0 && this.#backoff.isEmpty;
  }

  get givenUp(): number {
    return this.#givenUp;
  }

  /** See `OwedEvents`. */
  open(): void {
    this.#tick();
    this.#table.open();
  }

  close(): void {
    this.#table.close();
  }

  settled(): Promise<void> {
    return this.#table.settled((event) => this.#deps.isElsewhere(event));
  }

  /** Must the event wait here, because older ones of its ID do? */
  isBehind(event: AlertEvent, handler: string): boolean {
    const lane = this.#laneOf(event, handler);
    let last = placeAfter(lane, event) - 1;
    // It may be kept itself.
    while (last > 0 && !isBefore((lane[last] as Entry).event, event)) last--;
    return [lane[0], lane[last]].some(
      (one) => one !== undefined && !this.#isUnderWay(one) && isBefore(one.event, event),
    );
  }

  /** Keeps an event that cannot be sent now. `told`: the level of its ID before it. */
  keep(event: AlertEvent, handler: string, told: Level, obstacle: Obstacle): void {
    const entry = this.#find(event, handler) ?? this.#add(event, handler, told);
    this.#rests(entry, obstacle);
  }

  /** The level of its ID before an event that is kept here. */
  levelBefore(event: AlertEvent, handler: string): Level | undefined {
    return this.#find(event, handler)?.told;
  }

  /** The event goes to the handler; nothing happens when it is not kept here. */
  underWay(event: AlertEvent, handler: string): void {
    const entry = this.#find(event, handler);
    if (entry === undefined) return;
    sendOff(entry, this.#deps.clock);
    entry.isReleased = event.owedTo !== undefined;
  }

  forget(event: AlertEvent, handler: string): void {
    const entry = this.#find(event, handler);
    if (entry !== undefined) this.#remove(entry);
  }

  forgetTopic(topic: string, before = Number.POSITIVE_INFINITY): void {
    for (const entry of [...this.#table.all()]) {
      const { event } = entry;
      if (event.topic === topic && (event.raisedAt ?? 0) <= before) this.#remove(entry);
    }
  }

  forgetHandler(topic: string, handler: string): void {
    for (const entry of [...this.#table.all()]) {
      if (entry.event.topic !== topic || entry.handler !== handler) continue;
      this.#remove(entry);
      this.#deps.dropped(entry.event, handler, "deleted");
    }
    this.#backoff.forget(topic, handler);
  }

  /** See `KeptEvents`. */
  renameHandlers(topic: string, ids: ReadonlyMap<string, string>): void {
    const renamed = [...this.#table.all()].filter(
      ({ event, handler }) => event.topic === topic && ids.has(handler),
    );
    for (const entry of renamed) this.#remove(entry);
    for (const { event, handler, told = OK, since } of renamed) {
      this.#add(event, ids.get(handler) ?? handler, told).since = since;
    }
  }

  /**
   * The handler wants only the newest events from now on: returns the one of each ID, and forgets all. `told`: as in `OwedEvent`.
   */
  takeNewest(topic: string, handler: string): readonly Pick<DeferredEvent, "event" | "told">[] {
    const newest: Pick<DeferredEvent, "event" | "told">[] = [];
    for (const lane of [...this.#lanes.values()]) {
      const [first, last] = [lane[0], lane.at(-1)];
      if (first?.event.topic !== topic || first.handler !== handler || last === undefined) continue;
      newest.push({ event: last.event, told: first.tries > 0 ? undefined : first.told });
      for (const entry of [...lane]) this.#remove(entry);
    }
    return newest;
  }

  retry(topic: string, handler: string): void {
    this.#backoff.reset(topic, handler);
    for (const entry of this.#table.all()) {
      if (entry.event.topic !== topic || entry.handler !== handler) continue;
      entry.tries = Math.min(entry.tries, 1);
      entry.refusals = 0;
    }
    this.#silenceVersion = Number.NaN;
  }

  /** Called on every owner when a notification has ended. `told`: the level of its ID before the event. */
  ended(event: AlertEvent, handler: string, end: SendEnd, told: Level): void {
    const known = this.#find(event, handler);
    if (end === "told") {
      this.#backoff.recordSuccess(event.topic, handler, known);
      if (known !== undefined) this.#remove(known);
      const lane = this.#laneOf(event, handler);
      for (let first = lane[0]; first?.obstacle === "refused"; first = lane[0]) {
        if (!isBefore(first.event, event)) break;
        this.#giveUp(first);
      }
      if (known?.isReleased) this.#release(lane, this.#budget());
      if (this.size === 0) this.#backoff.clear();
    } else if (end === "overtaken") {
      if (known === undefined) return;
      this.#giveUp(known);
      if (known.isReleased) this.#release(this.#laneOf(event, handler), this.#budget());
    } else {
      const entry = known ?? this.#add(event, handler, told);
      if (known === undefined) entry.isRetried = end === "failed";
      // An event that is sent late once more must be later than this time.
      if (isBefore(entry.event, event)) this.#replace(entry, event);
      this.#rests(entry, "refused");
      if (end === "refused") entry.refusals++;
      this.#backoff.recordFailure(entry);
    }
  }

  #laneOf({ topic, id }: AlertEvent, handler: string): Lane {
    // As nearly always, for every event.
    if (this.#lanes.size === 0) return [];
    return this.#lanes.get(laneKey(topic, id, handler)) ?? [];
  }

  /** Finds an event that is kept. A late one counts as raised a moment after itself: it is the last one before that. */
  #find(event: AlertEvent, handler: string): Entry | undefined {
    const lane = this.#laneOf(event, handler);
    if (lane.length === 0) return undefined;
    for (let at = placeAfter(lane, event) - 1; at >= 0; at--) {
      const entry = lane[at];
      if (entry === undefined) break;
      if (event.owedTo === undefined && isBefore(entry.event, event)) break;
      if (entry.event.level === event.level) return entry;
    }
    // Failed attempts move an entry to a later time, and another owner may still bring the event as it was raised.
    return this.#table.get(rowOf(event, handler));
  }

  #add(given: AlertEvent, handler: string, told: Level): Entry {
    if (this.size >= ORDERED_EVENTS_MAX) {
      const [oldest] = this.#table.all();
      if (oldest !== undefined) this.#giveUp(oldest);
    }
    const event = plain(given);
    const row = rowOf(event, handler);
    const since = this.#deps.clock.now().ms;
    const entry: Entry = {
      event,
      handler,
      told,
      since,
      row,
      ...NEW,
    };
    this.#join(entry);
    this.#table.set(row, entry);
    this.#table.write(row);
    return entry;
  }

  #join(entry: Entry): void {
    const { event, handler } = entry;
    const key = laneKey(event.topic, event.id, handler);
    const lane = this.#lanes.get(key) ?? [];
    this.#lanes.set(key, lane);
    lane.splice(placeAfter(lane, event), 0, entry);
  }

  #replace(entry: Entry, event: AlertEvent): void {
    entry.event = plain(event);
    this.#table.write(entry.row);
  }

  #remove({ event, handler, row }: Entry): void {
    const lane = this.#laneOf(event, handler);
    const at = lane.findIndex((other) => other.row === row);
    if (at >= 0) lane.splice(at, 1);
    if (lane.length === 0) this.#lanes.delete(laneKey(event.topic, event.id, handler));
    this.#table.forget(row);
  }

  #giveUp(entry: Entry): void {
    this.#givenUp++;
    this.#remove(entry);
    this.#deps.dropped(entry.event, entry.handler, "given up");
  }

  #rests(entry: Entry, obstacle: Obstacle): void {
    entry.underWayUntil = 0;
    entry.isReleased = false;
    entry.obstacle = obstacle;
  }

  #isUnderWay(entry: Entry): boolean {
    return isUnderWay(entry, this.#deps.clock);
  }

  #budget(): RetryBudget {
    return new RetryBudget((topic, handler) => this.#deps.freePlaces(topic, handler));
  }

  /** Sends events that nothing holds up any more, and tries a handler that failed with a few IDs. */
  #tick(): void {
    const tried = new Map<string, number>();
    const failing = new Set<string>();
    const changedAt = this.#deps.silencesChangedAt();
    const mayBeFree = changedAt !== this.#silenceVersion;
    this.#silenceVersion = changedAt;
    const budget = this.#budget();
    for (const lane of [...this.#lanes.values()]) {
      const [first] = lane;
      if (first === undefined) continue;
      const { event, handler, obstacle, tries } = first;
      const key = troubleKey(event.topic, handler);
      if (tries > 0) failing.add(key);
      if (this.#isUnderWay(first)) continue;
      const isBack = !isSuspect(first) && this.#backoff.hasRecovered(event.topic, handler);
      if (obstacle !== "refused" || isBack) {
        if (mayBeFree || obstacle !== "silenced") this.#release(lane, budget);
        continue;
      }
      const count = tried.get(key) ?? 0;
      if (count >= this.#backoff.probeCount(key) || this.#backoff.isBackingOff(first)) continue;
      if (!this.#backoff.mayTry(event.topic, handler)) continue;
      tried.set(key, count + 1);
      // Where the next one is taken, this one never will be.
      this.#release(lane, budget, first.refusals < SUSPECT_TRIES ? 1 : 2);
    }
    if (mayBeFree && budget.full.size > 0) this.#silenceVersion = Number.NaN;
    this.#backoff.endRound(failing, budget.full);
  }

  /**
   * Sends the first event; the next one follows when it was accepted. A receiver that comes back between the two would seem to
   * refuse the first one alone.
   */
  #release(lane: readonly Entry[], budget: RetryBudget, most = 1): void {
    let left = most;
    for (const entry of [...lane]) {
      if (left === 0 || this.#isUnderWay(entry)) return;
      const { event, handler, told } = entry;
      const free = this.#deps.isFree(event, handler, told);
      const now = this.#deps.clock.now().ms;
      // Another owner may know of nothing before the event, and be sending it just now.
      if (entry.obstacle === "behind others" && now - entry.since < RECONCILE_TICK_MS) return;
      if (free === "not yet") {
        for (const one of lane) if (one.obstacle === "behind others") one.obstacle = "silenced";
        entry.obstacle = "silenced";
        return;
      }
      // The time of a silence does not count.
      if (free === "yes" && entry.obstacle === "silenced") entry.since = now;
      if (now - entry.since >= DEFERRED_AGE_MAX_MS) this.#giveUp(entry);
      else if (free === "absent") return;
      else if (free === "never") {
        this.#remove(entry);
        this.#deps.dropped(event, handler, "unwanted");
      } else if (!budget.take(event.topic, handler)) {
        return;
      } else {
        sendOff(entry, this.#deps.clock);
        entry.isReleased = true;
        left--;
        this.#deps.tell(event, handler);
      }
    }
  }
}

const NEW = {
  ...({ underWayUntil: 0, obstacle: "behind others", isReleased: false } as const),
  tries: 0,
  failedAt: 0,
  refusals: 0,
  isRetried: false,
};

/** Behind all that are not later: lanes may be long. */
function placeAfter(lane: Lane, event: AlertEvent): number {
  let [low, high] = [0, lane.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    const entry = lane[middle];
    if (entry !== undefined && isBefore(event, entry.event)) high = middle;
    else low = middle + 1;
  }
  return low;
}

function rowOf({ topic, id, level, time }: AlertEvent, handler: string): string {
  return JSON.stringify([topic, handler, id, time.ms, time.ns, level]);
}

function laneKey(topic: string, id: string, handler: string): string {
  return JSON.stringify([topic, handler, id]);
}

function plain({ owedTo: _, ...event }: AlertEvent): AlertEvent {
  return event;
}

function isBefore(a: AlertEvent, b: AlertEvent): boolean {
  return compareTime(a.time.ms, a.time.ns, b.time.ms, b.time.ns) < 0;
}
