/**
 * Accepts an event as its owner, and creates a pending send for each handler that wants it.
 *
 * A member that has just joined or reconnected may not have the cluster's handlers yet. Events wait
 * for them, with a timeout, because an event without handlers would be settled unsent.
 */

import type { EventOrder } from "#alert/ports.ts";
import type { Host } from "../components.ts";
import { SETTLE_WAIT_MAX_MS } from "../limits.ts";
import type { Held } from "../pending/pending-event.ts";

type AcceptanceHost = Host<
  "dispatch" | "events" | "journal" | "kept" | "outbox" | "persistence" | "runners"
>;

export class Acceptance {
  readonly #host: AcceptanceHost;
  /** True after joining or reconnecting, until the handlers are synced. */
  #awaitsHandlers = false;
  /** The events that are waiting for the handlers. */
  readonly #unaccepted = new Set<Held>();

  constructor(host: AcceptanceHost) {
    this.#host = host;
  }

  /** Becomes an owner of an event that other owners had first. */
  takeOver(held: Held): void {
    this.#host.ports.takenOver(held.event);
    this.becomeOwner(held);
  }

  becomeOwner(held: Held): void {
    const { counts, events, kept, ports } = this.#host;
    kept.letGo(held);
    if (this.#awaitsHandlers && !held.solo && !held.inline) {
      counts.add("waits_for_handlers");
      this.#unaccepted.add(held);
      return;
    }
    held.role = "owner";
    if (!held.solo) held.firstOwner = this.#host.rankings.of(held.event.topic).acting[0];
    held.receivedAt = this.#host.now();
    const { event, inline, only } = held;
    const accepted = ports.accept(event, orderOf(held), this.#isShared(held), only);
    const handlers = only === undefined ? accepted : accepted.filter((one) => only.includes(one));
    if (handlers.length > 0) {
      this.#host.dispatch.take(held, handlers);
      // Update the row, so that a handler that has skipped the event is not asked again after a
      // restart.
      if (only !== undefined && handlers.length < only.length)
        this.#host.journal.updatePending(held);
      this.#host.persistence.taken(held);
      return;
    }
    if (inline && !held.solo && !this.#host.runners.isOpen(event.topic)) this.#passOn(held);
    events.settle(held, "no_handler");
  }

  /** Delays new events until the handlers are synced. */
  awaitHandlers(): void {
    if (this.#awaitsHandlers) return;
    this.#awaitsHandlers = true;
    this.#host.timers.set(this.#host.now() + SETTLE_WAIT_MAX_MS, () => this.handlersKnown());
  }

  /** Called when the handlers are synced, or the wait has timed out. */
  handlersKnown(): void {
    if (!this.#awaitsHandlers) return;
    this.#awaitsHandlers = false;
    const waiting = [...this.#unaccepted];
    this.#unaccepted.clear();
    for (const held of waiting) {
      if (!held.settled && held.role === "watcher") this.becomeOwner(held);
    }
  }

  #isShared({ event, solo }: Held): boolean {
    const { rankings, self } = this.#host;
    return !solo && rankings.of(event.topic).acting.some((member) => member !== self);
  }

  /**
   * Passes the event on because the topic has no handlers here, so that the next owner need not
   * wait.
   */
  #passOn(held: Held): void {
    const { outbox, self } = this.#host;
    outbox.tellOwners(held, { kind: "pass", event: held.event, handlers: null, failed: [self] });
  }
}

/** An event with a row was loaded from disk, and may be older than the topic's state. */
function orderOf({ inline, row, solo }: Held): EventOrder {
  if (inline) return "own";
  return solo && row === "" ? "raised" : "data time";
}
