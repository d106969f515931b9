/**
 * The order in which this member raises the events of an ID, as others can follow it.
 *
 * Owners know an event by its data time and level, and send nothing older than what they have sent already: a repeat or
 * a straggler of another member must not undo the news. Two things that a task sees would be lost by that. A late point may
 * itself be the news: CRITICAL of 10:15 after OK of 10:20 means that it is critical now. And hosts that share an ID may turn
 * critical at one time. Such an event counts as a millisecond later than the one raised before it, on every member that saw the
 * same, and its message has its own time. A handler may have sent the one before late, and that counts as up to a tenth of a
 * millisecond later (`resend-event.ts`). Each repeated notification adds two tenths, so a change of level is a tenth of a second
 * later where the clock was set back.
 *
 * A start forgets the order, because sources like Kafka give points again, which must not be news. But where the topic's last event is
 * ahead of the clock, the host that sent it had a wrong one, and all that it sends until that time would be old. The order goes
 * on from there. `out-of-order-events.ts` finds other hosts with a wrong clock.
 */

import type { AlertEvent, EventState } from "#alert/event.ts";
import { compareTime, type Time } from "#lib/time.ts";
import {
  CLOCK_BACK_MS,
  LATE_ROOM_MS,
  RAISED_AT_ONCE_MAX,
  RAISED_IDS_MAX,
  REPEATS_ROOM_MS,
} from "../limits.ts";
import { compareStamps, stampOf } from "../stamp.ts";

type Raised = Pick<AlertEvent, "time" | "level" | "toldTime" | "tags">;

export interface RaisedOrderHost {
  /** Do all members leave a millisecond? Earlier releases do not, and members must agree. */
  leavesRoom(): boolean;
  /** The topic's state of the event's ID. */
  stateOf(event: AlertEvent): EventState | undefined;
  now(): Time;
}

export class RaisedOrder {
  /**
   * The last events of an ID, later ones last: one, or those that were placed after each other. The ID that was raised
   * longest ago comes first.
   */
  readonly #last = new Map<string, Raised[]>();
  readonly #host: RaisedOrderHost;

  constructor(host: RaisedOrderHost) {
    this.#host = host;
  }

  /** The event, later than the one raised before it; the same object for what came in order. */
  placed(event: AlertEvent): AlertEvent {
    // Every owner raises the events that handlers publish to other topics, in the order in which it gets them.
    if (event.hops > 0) return event;
    const key = keyOf(event);
    const before = this.#last.get(key) ?? this.#found(event);
    this.#last.delete(key);
    this.#last.set(key, before);
    if (this.#last.size > RAISED_IDS_MAX) {
      const [oldest = ""] = this.#last.keys();
      this.#last.delete(oldest);
    }
    return placedAfter(before, event, () => this.#host.leavesRoom());
  }

  /** Has this member raised an event of the ID? */
  knows(event: AlertEvent): boolean {
    return this.#last.has(keyOf(event));
  }

  stateOf(event: AlertEvent): EventState | undefined {
    return this.#host.stateOf(event);
  }

  /** Places the next events of the ID after the topic's state, although this event is older than that. */
  goOn(event: AlertEvent, state: EventState): void {
    this.#last.set(keyOf(event), [lastOf(event, state)]);
  }

  /**
   * The same on a member that is alone: all that it raises is news, so the topic's last event is the one before. Also the same
   * point twice is two events.
   */
  placedAlone(event: AlertEvent): AlertEvent {
    // When there are others again, what was raised meanwhile counts.
    if (this.#last.size > 0) this.#last.delete(keyOf(event));
    const last = this.#host.stateOf(event);
    if (last === undefined) return event;
    const { ms, ns } = event.time;
    if (compareTime(ms, ns, last.time.ms, last.time.ns) > 0) return event;
    return at(event, later(last.time, roomBetween(last, event)));
  }

  /** The last event before this member knew the ID, if the new one would be old beside it by no fault of its source. */
  #found(event: AlertEvent): Raised[] {
    const state = event.isDivided === true ? undefined : this.#host.stateOf(event);
    if (state === undefined) return [];
    const { time } = state;
    const now = this.#host.now();
    const isSameTime = compareTime(time.ms, time.ns, event.time.ms, event.time.ns) === 0;
    if (!isSameTime && compareTime(time.ms, time.ns, now.ms, now.ns) <= 0) return [];
    return [lastOf(event, state)];
  }
}

/** The topic's state as the event before this one. */
function lastOf(event: AlertEvent, { time, level, tags = event.tags }: EventState): Raised {
  // Another member has raised the event already, or it says nothing new.
  const isSame = level === event.level;
  return isSame ? { time, level, tags: event.tags, toldTime: event.time } : { time, level, tags };
}

export function keyOf({ topic, id }: AlertEvent): string {
  return `${topic}\u0000${id}`;
}

function placedAfter(before: Raised[], event: AlertEvent, leavesRoom: () => boolean): AlertEvent {
  const last = before.at(-1);
  const { time, level, tags } = event;
  if (last === undefined || compareTime(time.ms, time.ns, last.time.ms, last.time.ns) > 0) {
    before.length = 0;
    before.push({ time, level, tags });
    return event;
  }
  const own = before.findLast((one) => areSame(one.tags, tags));
  if (own !== undefined && isRepeat(own, event)) {
    return own.toldTime === undefined ? event : at(event, own.time);
  }
  const hasRoom = leavesRoom();
  // In earlier releases, a higher level at the same time is later as it is.
  const isLater = !hasRoom && compareStamps(stampOf(event), stampOf(last)) > 0;
  const next = hasRoom ? later(last.time, roomBetween(last, event)) : justAfter(last.time);
  const placed = isLater ? event : at(event, next);
  before.push(isLater ? { time, level, tags } : { time: placed.time, level, tags, toldTime: time });
  if (before.length > RAISED_AT_ONCE_MAX) before.shift();
  return placed;
}

/** The same point, written twice or seen in two windows. */
function isRepeat({ time, level, toldTime = time }: Raised, event: AlertEvent): boolean {
  const { ms, ns } = event.time;
  return level === event.level && compareTime(toldTime.ms, toldTime.ns, ms, ns) === 0;
}

function areSame(a: AlertEvent["tags"], b: AlertEvent["tags"]): boolean {
  const keys = Object.keys(a);
  return keys.length === Object.keys(b).length && keys.every((key) => a[key] === b[key]);
}

function at(event: AlertEvent, time: Time): AlertEvent {
  return { ...event, time, toldTime: event.toldTime ?? event.time };
}

/** The alert may be repeated for long while the time of its recovery is awaited. */
function roomBetween(last: Pick<Raised, "time" | "level">, { level, time }: Raised): number {
  const isBack = last.time.ms - time.ms >= CLOCK_BACK_MS;
  return isBack && level !== last.level ? REPEATS_ROOM_MS : LATE_ROOM_MS;
}

function later({ ms, ns }: Time, byMs: number): Time {
  return { ms: ms + byMs, ns };
}

function justAfter({ ms, ns }: Time): Time {
  return ns < 999_999 ? { ms, ns: ns + 1 } : { ms: ms + 1, ns: 0 };
}
