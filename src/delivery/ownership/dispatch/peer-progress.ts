/**
 * Tracks the progress of other owners' handler queues.
 *
 * An owner whose queue makes progress is not hung, so it need not send a `hold` for every queued
 * event.
 */

import { PACE_LIMITS } from "#alert/limits.ts";
import type { MemberId } from "#cluster/ports.ts";
import { CACHED_MAX } from "../limits.ts";
import type { CompletionEntry, LaneId } from "../protocol/peer-messages.ts";

/** The activity of one member's queue for one handler, in core time. */
export interface QueueSigns {
  /** When the owner last reported a hold or a completion. */
  readonly heardAt: number;
  /** When the owner last reported a queued send. */
  readonly queuedAt: number;
  /** When the owner last sent an event for the handler. */
  readonly toldAt: number;
  /** The end of the pause that the receiver has requested. */
  readonly pausedUntil: number;
}

const NEVER = Number.NEGATIVE_INFINITY;
const NONE: QueueSigns = { heardAt: NEVER, queuedAt: NEVER, toldAt: NEVER, pausedUntil: NEVER };

export class SignsOfQueues {
  readonly #now: () => number;
  readonly #signs = new Map<string, { -readonly [Name in keyof QueueSigns]: QueueSigns[Name] }>();

  constructor(now: () => number) {
    this.#now = now;
  }

  of(handler: Omit<LaneId, "id">, member: MemberId): QueueSigns {
    return this.#signs.get(keyOf(handler, member)) ?? NONE;
  }

  /** The member has sent an event for the handler. */
  told(entry: CompletionEntry): void {
    const signs = this.#change(entry, entry.by);
    signs.toldAt = signs.heardAt;
  }

  /** Records a `hold` message from the member. */
  held(lane: LaneId, by: MemberId, isQueued: boolean, pausedMs: number): void {
    const signs = this.#change(lane, by);
    if (isQueued) signs.queuedAt = signs.heardAt;
    if (pausedMs > 0)
      signs.pausedUntil = signs.heardAt + Math.min(pausedMs, PACE_LIMITS.askedMaxMs);
  }

  #change(handler: Omit<LaneId, "id">, member: MemberId) {
    const key = keyOf(handler, member);
    let signs = this.#signs.get(key);
    if (signs === undefined) {
      // Clearing the cache is harmless: it only shortens the current waits.
      if (this.#signs.size >= CACHED_MAX) this.#signs.clear();
      signs = { ...NONE };
      this.#signs.set(key, signs);
    }
    signs.heardAt = this.#now();
    return signs;
  }
}

function keyOf({ topic, handler }: Omit<LaneId, "id">, member: MemberId): string {
  return JSON.stringify([member, topic, handler]);
}
