/**
 * Leaving: hands over what was not begun, waits for what is being sent, cuts it off when that takes too long.
 *
 * A member that is being removed from its cluster only goes on by itself: as soon as its table has no others, or with
 * them if the removal did not happen.
 */

import type { HeapTimer } from "#lib/timer-heap.ts";
import type { Host } from "./components.ts";
import { LEAVE_MAX_MS, REMOVAL_MAX_MS } from "./limits.ts";
import type { Held } from "./pending/pending-event.ts";

type DepartureHost = Host<
  "dispatch" | "events" | "firstWord" | "journal" | "outbox" | "topology" | "watchers"
>;

export class Departure {
  readonly #host: DepartureHost;
  #leaving = false;
  /** Leaving this cluster only. */
  #resumable = false;
  #left = false;
  /** Bounds of the leaving that is under way. */
  readonly #timers: HeapTimer[] = [];

  constructor(host: DepartureHost) {
    this.#host = host;
  }

  get isLeaving(): boolean {
    return this.#leaving;
  }

  /** Everything was handed over. */
  get hasLeft(): boolean {
    return this.#left;
  }

  leave(why: "leaving" | "removed"): void {
    const { dispatch, events, timers } = this.#host;
    if (this.#leaving) return;
    this.#leaving = true;
    const now = this.#host.now();
    if (why === "removed") {
      this.#resumable = true;
      this.#timers.push(timers.set(now + REMOVAL_MAX_MS, () => this.resume(false)));
    }
    this.#host.firstWord.release();
    this.#host.topology.look();
    dispatch.handOver(events.snapshot(), "finish claimed");
    this.#timers.push(timers.set(now + LEAVE_MAX_MS, () => this.#cutOff()));
  }

  /** To be called when everything that can be put out was. */
  endIfHandedOver(): void {
    if (!this.#leaving || this.#left) return;
    const { dispatch, outbox } = this.#host;
    if (dispatch.sends.size === 0 && outbox.isIdle) this.#end();
  }

  /**
   * Takes part again, if it was only removed: what others took over is theirs, the rest is its own business again.
   * `alone`: there are no others any more that it could share with.
   */
  resume(alone: boolean): void {
    if (!this.#resumable) return;
    const { dispatch, events, self, watchers } = this.#host;
    this.#resumable = false;
    for (const timer of this.#timers.splice(0)) timer.live = false;
    this.#leaving = false;
    this.#left = false;
    for (const held of events.snapshot()) {
      // Its producers wait for word of it and are no help: an owner must have it.
      if (held.solo) continue;
      if (alone ? this.#isOfOthers(held) : this.#isWithOwners(held)) {
        events.drop(held, "handed_over");
      } else if (held.role === "watcher") watchers.watch(held);
    }
    dispatch.cameBack(self);
    this.#host.topology.look();
  }

  #isWithOwners({ copies, event }: Held): boolean {
    return copies.isWith(this.#host.rankings.of(event.topic).acting);
  }

  /**
   * A member outside of the cluster does not care for events that others raised and sent here without knowing of the removal:
   * their producer keeps them until they are settled, and gives them to the present owners, unless it is gone. Events that were
   * raised here need an owner.
   */
  #isOfOthers(held: Held): boolean {
    if (held.producer) return this.#isWithOwners(held);
    return held.copies.isElsewhere() || held.sources.length > 0;
  }

  /** The time for sends in flight is over. */
  #cutOff(): void {
    if (this.#left) return;
    const { dispatch, events, journal } = this.#host;
    dispatch.handOver(events.snapshot(), "cut claimed off");
    dispatch.cancelAll();
    for (const held of events.all()) {
      if (!held.copies.isElsewhere()) journal.putPending(held);
    }
    this.#end();
  }

  #end(): void {
    this.#left = true;
    this.#host.outputs.push({ kind: "left" });
  }
}
