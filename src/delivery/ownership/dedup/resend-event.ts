/**
 * Builds *late events*, with which one handler sends a deferred event or repeats an event.
 *
 * The original event is already settled, so a late event needs a new key that is equal on all
 * owners. Its timestamp is moved forward by a few nanoseconds, derived from the handler's ID so
 * that handlers do not collide. The notification still shows the original time.
 *
 * An odd number of such *moves* marks a deferred event, which is skipped if the handler has sent it
 * in the meantime. Each retry adds two moves. An even number marks a deliberate repeat.
 */

import type { AlertEvent } from "#alert/event.ts";
import { digestOf } from "#cluster/placement/ranking.ts";
import { compareStamps, type Stamp } from "../stamp.ts";

/**
 * The maximum size of one move, in ns. It is below 0.1 ms, so the next real event still sorts
 * later.
 */
const MOVE_RANGE_NS = 99_991n;

/** Returns the late event for the next attempt of a deferred event. */
export function lateEvent(event: AlertEvent, handler: string): AlertEvent {
  const late = moved(event, handler);
  return movesOf(event, handler) === 0 ? late : moved(late, handler);
}

/** Returns the late event that repeats an event that the handler has already sent. */
export function repeatedEvent(event: AlertEvent, handler: string): AlertEvent {
  const again = moved(moved(event, handler), handler);
  return movesOf(again, handler) % 2 === 0 ? again : moved(again, handler);
}

function moved(event: AlertEvent, handler: string): AlertEvent {
  const { time, dataTime = time } = event;
  const ns = time.ns + moveOf(handler);
  const placed = ns > 999_999 ? { ms: time.ms + 1, ns: ns - 1_000_000 } : { ms: time.ms, ns };
  return { ...event, time: placed, dataTime, resendTo: handler };
}

/** Returns how often the event's timestamp was moved for this handler. */
function movesOf(
  { time, dataTime = time }: Pick<AlertEvent, "time" | "dataTime">,
  handler: string,
): number {
  const ns = (time.ms - dataTime.ms) * 1_000_000 + time.ns - dataTime.ns;
  return ns > 0 && ns % moveOf(handler) === 0 ? ns / moveOf(handler) : 0;
}

/**
 * True if the handler has already sent the original of this late event. `last` is its newest
 * completion.
 */
export function wasSentBefore({ event, stamp }: Late, last: Stamp): boolean {
  const { resendTo, dataTime } = event;
  if (resendTo === undefined) return false;
  // Two owners can give escalation steps of different levels the same timestamp.
  if (last.ms === stamp.ms && last.ns === stamp.ns) return last.level >= stamp.level;
  const isRetried = dataTime !== undefined && movesOf(event, resendTo) % 2 === 1;
  const before = isRetried ? { ...dataTime, level: stamp.level } : stampBefore(stamp, resendTo);
  return compareStamps(before, last) <= 0;
}

/** Undoes the moves of failed attempts, which gives the timestamp that the other owners know. */
export function beforeLate(event: AlertEvent, handler: string): AlertEvent {
  const { dataTime } = event;
  const isDeferred = dataTime !== undefined && movesOf(event, handler) % 2 === 1;
  return isDeferred ? { ...event, time: dataTime } : event;
}

interface Late {
  readonly event: Pick<AlertEvent, "resendTo" | "time" | "dataTime">;
  readonly stamp: Stamp;
}

/** The stamp that the event had before its last move. */
function stampBefore({ ms, ns, level }: Stamp, handler: string): Stamp {
  const before = ns - moveOf(handler);
  return before < 0 ? { ms: ms - 1, ns: before + 1_000_000, level } : { ms, ns: before, level };
}

function moveOf(handler: string): number {
  return 1 + Number(digestOf(handler) % MOVE_RANGE_NS);
}
