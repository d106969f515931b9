/**
 * Redistributes pending events when their owners change. They are forwarded to new owners, accepted
 * here, or written to disk if no other owner is left.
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

  /** Called when the acting owners of any topic may have changed. */
  ownersChanged(): void {
    const { dispatch, events, rankings } = this.#host;
    rankings.ownersChanged(this.#host.now());
    for (const held of events.snapshot()) this.#place(held);
    dispatch.runAll();
  }

  /** Called when the members that share these inline topics have changed. */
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

  /** Resends events after a reconnect, because the member may have restarted and lost them. */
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
    // New owners get the event from its producer, but only owners know which handlers have sent it.
    for (const handler of held.role === "owner" ? held.done : []) outbox.tellDone(held, handler);
    persistence.storeIfAlone(held);
  }
}
