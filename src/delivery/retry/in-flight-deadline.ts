/** Events that are on their way to a handler, until their outcome is known. */

import { IN_FLIGHT_MAX_MS } from "#alert/limits.ts";
import type { Clock } from "#lib/clock.ts";

export interface Sendable {
  /** Monotonic, ms: by then its outcome would be known. */
  underWayUntil: number;
}

export function sendOff(entry: Sendable, clock: Clock): void {
  entry.underWayUntil = clock.monoMs() + IN_FLIGHT_MAX_MS;
}

export function isUnderWay({ underWayUntil }: Sendable, clock: Clock): boolean {
  return clock.monoMs() < underWayUntil;
}
