/**
 * Signs of the queues of other owners: that they are long, and that they move.
 *
 * A queue that moves is not hung, however long it is, and its owner need not speak of each event in it.
 */

import { PACE_LIMITS } from "#alert/limits.ts";
import type { MemberId } from "#cluster/ports.ts";
import { CACHED_MAX } from "../limits.ts";
import type { CompletionEntry, LaneId } from "../protocol/peer-messages.ts";

/** One member's queue for one handler; core time. */
export interface QueueSigns {
  /** The owner said that it works on something, or that a send has ended. */
  readonly heardAt: number;
  /** The owner said that something has to wait there. */
  readonly queuedAt: number;
  /** The owner has sent any event for the handler. */
  readonly toldAt: number;
  /** Its receiver has asked for a pause. */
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

  /** The member works on something of the handler. */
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
      // Forgetting all costs nothing but an earlier end of the waits that are on now.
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
