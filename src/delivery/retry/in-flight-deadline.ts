/** Marks a deferred event as in flight until its outcome is known or a deadline passes. */

import { IN_FLIGHT_MAX_MS } from "#alert/limits.ts";
import type { Clock } from "#lib/clock.ts";

export interface Sendable {
  /** The deadline for the outcome, in monotonic ms. */
  underWayUntil: number;
}

export function sendOff(entry: Sendable, clock: Clock): void {
  entry.underWayUntil = clock.monoMs() + IN_FLIGHT_MAX_MS;
}

export function isUnderWay({ underWayUntil }: Sendable, clock: Clock): boolean {
  return clock.monoMs() < underWayUntil;
}
