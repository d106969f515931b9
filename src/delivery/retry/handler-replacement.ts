/** Alerts that wait for a handler that is gone go on with the one that takes its place, or are forgotten after a while. */

import type { EventState } from "#alert/event.ts";
import type { HandlerSpec } from "#alert/handler.ts";
import type { Clock } from "#lib/clock.ts";
import type { ActiveHandler } from "../active-handler.ts";
import { InlinePlaces, type Placed } from "../inline-handler-ids.ts";
import { areAlike, DeletedHandlers } from "./deleted-handlers.ts";

/** A list of what waits for handlers. */
interface Waiting {
  renameHandlers(topic: string, ids: ReadonlyMap<string, string>): void;
  forgetHandler(topic: string, id: string): void;
}

export interface SuccessorsHost {
  readonly clock: Clock;
  /** Handlers that are attached to a topic. */
  handlers(topic: string): readonly ActiveHandler[];
  /** States of a topic. */
  states(topic: string): readonly EventState[];
  lists(): readonly Waiting[];
}

export class Successors {
  readonly #host: SuccessorsHost;
  readonly #deleted: DeletedHandlers;
  readonly #places = new InlinePlaces();

  constructor(host: SuccessorsHost) {
    this.#host = host;
    this.#deleted = new DeletedHandlers(host.clock, (topic, id) => {
      for (const list of host.lists()) list.forgetHandler(topic, id);
    });
  }

  /** Was such a handler deleted a moment ago? */
  isDeleted(topic: string, id: string): boolean {
    return this.#deleted.has(topic, id);
  }

  /** See `DeletedHandlers`. */
  statesBefore(topic: string, id: string): ReadonlySet<EventState> | undefined {
    return this.#deleted.statesBefore(topic, id);
  }

  /** There is a handler, perhaps again. */
  attached(topic: string, id: string): void {
    this.#deleted.defined(topic, id);
  }

  /** `spec`: absent for a handler of a person on call. */
  detached(topic: string, id: string, spec?: HandlerSpec): void {
    this.#deleted.add(topic, id, this.#host.states(topic), spec);
    if (spec === undefined) return;
    const now = this.#host
      .handlers(topic)
      .find(({ identity }) => identity.spec !== undefined && areAlike(identity.spec, spec));
    if (now !== undefined) this.#rename(topic, new Map([[id, now.identity.id]]));
  }

  /** Somebody defined a handler: it may be a deleted one under another ID. */
  defined(spec: HandlerSpec): void {
    const before = this.#deleted.idBefore(spec);
    if (before !== undefined) this.#rename(spec.topic, new Map([[before, spec.id]]));
  }

  /** The handlers of a script are about to go. */
  inlineCloses(topic: string): void {
    this.#places.closed(topic, this.#placed(topic));
  }

  /** The handlers before, each with the ID of its successor, if there is one. */
  inlineOpened(topic: string): ReadonlyMap<Placed, string | undefined> {
    const places = this.#places.opened(topic, this.#placed(topic));
    const ids = new Map<string, string>();
    for (const [{ id }, now = id] of places) if (now !== id) ids.set(id, now);
    if (ids.size > 0) this.#rename(topic, ids);
    return places;
  }

  forgetTopic(topic: string): void {
    this.#places.forget(topic);
  }

  #placed(topic: string): readonly Placed[] {
    return this.#host.handlers(topic).map(({ identity, checked, receiver }) => {
      const { id, kind } = identity;
      return { id, kind, receiver, identity, ...(checked === undefined ? {} : { checked }) };
    });
  }

  #rename(topic: string, ids: ReadonlyMap<string, string>): void {
    for (const list of this.#host.lists()) list.renameHandlers(topic, ids);
  }
}
