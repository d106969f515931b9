/**
 * Moves held events when their owners change: to new owners, to this member when it became one, to disk when nobody else
 * is left.
 */

import type { MemberId } from "#cluster/ports.ts";
import type { Host } from "../components.ts";
import type { Held } from "./pending-event.ts";

type PlacementHost = Host<"acceptance" | "dispatch" | "events" | "outbox" | "persistence">;

export class Placement {
  readonly #host: PlacementHost;

  constructor(host: PlacementHost) {
    this.#host = host;
  }

  /** The acting owners of all topics may be others. */
  ownersChanged(): void {
    const { dispatch, events, rankings } = this.#host;
    rankings.ownersChanged(this.#host.now());
    for (const held of events.snapshot()) this.#place(held);
    dispatch.runAll();
  }

  /** The members that share these inline topics have changed: events and waits move accordingly. */
  groupsChanged(topics: ReadonlySet<string>): void {
    const { dispatch, events, rankings } = this.#host;
    for (const topic of topics) rankings.forget(topic);
    let any = false;
    for (const held of events.snapshot()) {
      if (!held.inline || !topics.has(held.event.topic)) continue;
      if (!any) rankings.ownersChanged(this.#host.now());
      any = true;
      this.#place(held);
    }
    if (any) dispatch.runAll();
  }

  /** The connection is back; it may be a new start of that member, which knows nothing. */
  resendTo(member: MemberId): void {
    const { events, outbox } = this.#host;
    for (const held of events.all()) {
      if (held.solo || held.copies.has(member)) continue;
      if (held.producer || this.#host.isLeaving()) outbox.sendToOwners(held);
    }
  }

  #place(held: Held): void {
    if (held.solo || held.settled) return;
    const { acceptance, outbox, persistence, rankings, self } = this.#host;
    const isActing = rankings.of(held.event.topic).acting.includes(self);
    if (held.producer || !isActing) outbox.sendToOwners(held);
    if (isActing && held.role === "watcher" && !this.#host.isLeaving()) {
      acceptance.takeOver(held);
    }
    // New owners get the event from its producer. Only owners know which handlers have sent it already.
    for (const handler of held.role === "owner" ? held.done : []) outbox.tellDone(held, handler);
    persistence.storeIfAlone(held);
  }
}
