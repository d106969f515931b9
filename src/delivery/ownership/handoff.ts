/**
 * Hands off pending events when this member leaves. Unstarted sends are passed on, and sends in
 * flight get a timeout.
 *
 * A member that is only being removed from its cluster resumes afterwards: standalone if the
 * removal happened, and otherwise as part of the cluster.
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
  /** True if the process keeps running after it leaves the cluster. */
  #resumable = false;
  #left = false;
  /** The timeouts of the current handoff. */
  readonly #timers: HeapTimer[] = [];

  constructor(host: DepartureHost) {
    this.#host = host;
  }

  get isLeaving(): boolean {
    return this.#leaving;
  }

  /** True once the handoff is complete. */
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

  /** Completes the handoff if nothing is left. Call it after all outputs have been flushed. */
  endIfHandedOver(): void {
    if (!this.#leaving || this.#left) return;
    const { dispatch, outbox } = this.#host;
    if (dispatch.sends.size === 0 && outbox.isIdle) this.#end();
  }

  /**
   * Resumes sending after a removal, except for events that others took over. `alone` means that no
   * other member is left.
   */
  resume(alone: boolean): void {
    if (!this.#resumable) return;
    const { dispatch, events, self, watchers } = this.#host;
    this.#resumable = false;
    for (const timer of this.#timers.splice(0)) timer.live = false;
    this.#leaving = false;
    this.#left = false;
    for (const held of events.snapshot()) {
      // Producers are waiting for this event to be settled, so an owner must get it.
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
   * True for an event that a peer raised and sent here before it learned of the removal. It needs
   * no handoff, because its producer passes it to the new owners, unless that producer is gone.
   */
  #isOfOthers(held: Held): boolean {
    if (held.producer) return this.#isWithOwners(held);
    return held.copies.isElsewhere() || held.sources.length > 0;
  }

  /** Aborts the sends that are still in flight. */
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
