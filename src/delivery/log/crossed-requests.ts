/**
 * Detects that this member's request and another member's request for a newer level have crossed.
 * The older one may then have reached the receiver last, so the record becomes unsure.
 *
 * Members normally take turns. One that sends after another member names that member's notification
 * in `Sent.follows`. A newer notification that is reported soon after ours, and does not name it,
 * was sent without knowledge of ours.
 *
 * A request is *open* until it has ended and the other members' reports have had time to arrive.
 * Open requests are stored, so that the next process makes this check after a crash.
 */

import { isLater } from "#alert/incident.ts";
import type { Level } from "#alert/level.ts";
import { CROSSED_REQUEST_WINDOW_MS } from "#alert/limits.ts";
import type { Sent } from "#alert/ports.ts";
import type { Time } from "#lib/time.ts";

export interface OpenRequest {
  /** See `Sent.key`. */
  readonly key: Time;
  readonly level: Level;
}

/** This member's last request that may have reached the receiver. */
export interface OwnRequest extends OpenRequest {
  /** By the wall clock, or `END_UNKNOWN`. */
  readonly endedAtMs: number;
}

/** A process that crashed may have been paused before, so its request can have ended at any time. */
export const END_UNKNOWN = Number.POSITIVE_INFINITY;

export function haveCrossed(own: OwnRequest | undefined, other: Sent, nowMs: number): boolean {
  if (own === undefined || own.level === other.level || !isLater(other.key, own.key)) return false;
  const isKnown = other.follows !== undefined && !isLater(own.key, other.follows);
  return !isKnown && nowMs - own.endedAtMs < CROSSED_REQUEST_WINDOW_MS;
}

/**
 * Returns the value of `Sent.follows` for a request that began when the record had `before`. Requests
 * in quick succession repeat it, because a log sync reports only the last one.
 */
export function followsOf(
  own: OwnRequest | undefined,
  before: Sent | undefined,
  nowMs: number,
): Time | undefined {
  if (before === undefined || before.key.ms < 0) return undefined;
  if (own === undefined || isLater(before.key, own.key)) return before.key;
  return nowMs - own.endedAtMs < CROSSED_REQUEST_WINDOW_MS ? before.follows : undefined;
}
