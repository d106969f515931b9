/**
 * The late event, by which a handler sends an event that it is owed, or sends one again. Its key is equal on all owners.
 *
 * Owners know an event by its data time and level, and have settled this one. So the late event counts as raised some
 * nanoseconds later. Their number follows from the handler's name, because two handlers may send it at different times. The
 * message has the event's own time.
 *
 * The number of these *moves* shows the purpose. After an odd number the event is owed, and is not sent if the handler has sent
 * it meanwhile; each further attempt adds two. After an even number it repeats an event that the handler has sent.
 */

import type { AlertEvent } from "#alert/event.ts";
import { digestOf } from "#cluster/placement/ranking.ts";
import { compareStamps, type Stamp } from "../stamp.ts";

/** Below a tenth of a millisecond: what is raised next is later. */
const PLACES = 99_991n;

/** The event that a handler is owed, for the next attempt. */
export function lateEvent(event: AlertEvent, handler: string): AlertEvent {
  const late = moved(event, handler);
  return movesOf(event, handler) === 0 ? late : moved(late, handler);
}

/** The event once more, for a handler that has sent it. */
export function repeatedEvent(event: AlertEvent, handler: string): AlertEvent {
  const again = moved(moved(event, handler), handler);
  return movesOf(again, handler) % 2 === 0 ? again : moved(again, handler);
}

function moved(event: AlertEvent, handler: string): AlertEvent {
  const { time, toldTime = time } = event;
  const ns = time.ns + placesOf(handler);
  const placed = ns > 999_999 ? { ms: time.ms + 1, ns: ns - 1_000_000 } : { ms: time.ms, ns };
  return { ...event, time: placed, toldTime, owedTo: handler };
}

/** The number of moves between the event's own time and its present one; 0 also when they were made for another handler. */
function movesOf(
  { time, toldTime = time }: Pick<AlertEvent, "time" | "toldTime">,
  handler: string,
): number {
  const ns = (time.ms - toldTime.ms) * 1_000_000 + time.ns - toldTime.ns;
  return ns > 0 && ns % placesOf(handler) === 0 ? ns / placesOf(handler) : 0;
}

/** Has the handler sent the event already? `last`: the newest that it sent. The owner that raised the late event missed that. */
export function wasToldBefore({ event, stamp }: Late, last: Stamp): boolean {
  const { owedTo, toldTime } = event;
  if (owedTo === undefined) return false;
  // Two owners can place steps of different levels at the same time.
  if (last.ms === stamp.ms && last.ns === stamp.ns) return last.level >= stamp.level;
  const isRetried = toldTime !== undefined && movesOf(event, owedTo) % 2 === 1;
  const before = isRetried ? { ...toldTime, level: stamp.level } : stampBefore(stamp, owedTo);
  return compareStamps(before, last) <= 0;
}

/** The event as it was before late attempts that failed: other owners know it by that time. */
export function beforeLate(event: AlertEvent, handler: string): AlertEvent {
  const { toldTime } = event;
  const isOwed = toldTime !== undefined && movesOf(event, handler) % 2 === 1;
  return isOwed ? { ...event, time: toldTime } : event;
}

interface Late {
  readonly event: Pick<AlertEvent, "owedTo" | "time" | "toldTime">;
  readonly stamp: Stamp;
}

/** The stamp that the event had before its last move. */
function stampBefore({ ms, ns, level }: Stamp, handler: string): Stamp {
  const before = ns - placesOf(handler);
  return before < 0 ? { ms: ms - 1, ns: before + 1_000_000, level } : { ms, ns: before, level };
}

function placesOf(handler: string): number {
  return 1 + Number(digestOf(handler) % PLACES);
}
