/**
 * Lets a producer that is not an owner keep a copy of each event until the owners have settled it.
 *
 * If no owner acknowledges the event within their combined delays, the producer sends it itself.
 * Otherwise it offers the event again, because a lost `settled` message would leave the copy here
 * forever.
 */

import type { Host } from "../components.ts";
import type { Held } from "../pending/pending-event.ts";

type WatchersHost = Host<"acceptance" | "outbox">;

export class Watchers {
  readonly #host: WatchersHost;
  readonly #look = (held: Held): void => this.#check(held);

  constructor(host: WatchersHost) {
    this.#host = host;
  }

  /** Schedules a check for the time when every owner has had its turn. */
  watch(held: Held): void {
    this.#host.timers.setFor(held, this.#host.now() + this.#waitMs(held), this.#look);
  }

  /**
   * Offers the event to the acting owners again, to learn whether it is settled. Returns false if
   * this member is an acting owner, or none is reachable.
   */
  offerAgain(held: Held): boolean {
    const { counts, isLinked, outbox, rankings, self } = this.#host;
    const { acting } = rankings.of(held.event.topic);
    if (acting.includes(self)) return false;
    // Skip a member that sent us the event, because it has handed the event off.
    const asked = acting.filter((member) => isLinked(member) && held.copies.get(member) !== "came");
    if (asked.length === 0) return false;
    counts.add("watched_offered_again");
    // The event may already be queued for another of its handlers.
    for (const member of asked) {
      if (held.copies.get(member) === "acked") held.copies.delete(member);
    }
    outbox.sendToOwners(held);
    return true;
  }

  #check(held: Held): void {
    const { counts, outbox } = this.#host;
    if (held.settled || held.role === "owner" || this.#host.isLeaving()) return;
    if (!held.copies.isElsewhere()) {
      if (this.#isOfferedAnew(held)) return;
      held.excused = true;
      this.#host.acceptance.becomeOwner(held);
      return;
    }
    counts.add("watched_offered_again");
    for (const member of held.copies.receivers()) {
      if (held.copies.get(member) === "acked") held.copies.delete(member);
    }
    outbox.sendToOwners(held);
    this.watch(held);
  }

  /**
   * True if an owner acknowledged the event and then disconnected. It may have sent the
   * notification, so the owners' delays start again from the disconnect.
   */
  #isOfferedAnew(held: Held): boolean {
    const { now, outbox, rankings, timers } = this.#host;
    const wait = this.#waitMs(held);
    const lostAt = outbox.lostAt(rankings.of(held.event.topic).acting);
    const until = Math.min(lostAt + wait, held.receivedAt + 2 * wait);
    if (lostAt < held.receivedAt || until <= now()) return false;
    timers.setFor(held, until, this.#look);
    return true;
  }

  #waitMs({ event }: Held): number {
    const { delayMs, rankings } = this.#host;
    return Math.max(1, rankings.of(event.topic).acting.length) * delayMs;
  }
}
