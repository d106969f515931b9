/**
 * Makes this member an owner of an event: asks which handlers are to send it, and gives each its work.
 *
 * A member that has just joined a cluster, or was away from all others, may not know its handlers yet: an event that came before
 * them would find none and be settled, so it waits for them, for a bounded time.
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
  /** Joined a cluster, or came back to one, whose handlers may not be known here yet. */
  #awaitsHandlers = false;
  /** Events that came meanwhile. */
  readonly #unaccepted = new Set<Held>();

  constructor(host: AcceptanceHost) {
    this.#host = host;
  }

  /** Becomes an owner of an event that others had. */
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
      // The next start must not ask a handler again that has refused it: by then it may have forgotten why.
      if (only !== undefined && handlers.length < only.length)
        this.#host.journal.updatePending(held);
      this.#host.persistence.taken(held);
      return;
    }
    if (inline && !held.solo && !this.#host.runners.isOpen(event.topic)) this.#passOn(held);
    events.settle(held, "no_handler");
  }

  /** Holds events back until the handlers are known here: they would find none and be settled. */
  awaitHandlers(): void {
    if (this.#awaitsHandlers) return;
    this.#awaitsHandlers = true;
    this.#host.timers.set(this.#host.now() + SETTLE_WAIT_MAX_MS, () => this.handlersKnown());
  }

  /** The handlers are known, or were waited for long enough. */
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

  /** There are no handlers here just now: the next in rank is not to wait for this member. */
  #passOn(held: Held): void {
    const { outbox, self } = this.#host;
    outbox.tellOwners(held, { kind: "pass", event: held.event, handlers: null, failed: [self] });
  }
}

/** An event with a row was found on disk, and may be older than what the topic knows. */
function orderOf({ inline, row, solo }: Held): EventOrder {
  if (inline) return "own";
  return solo && row === "" ? "raised" : "data time";
}
