/**
 * Handlers that were deleted a moment ago. Tools and people define a handler anew by deleting it first, perhaps with another ID, so
 * what waits for it is kept for a while.
 */

import type { EventState } from "#alert/event.ts";
import type { HandlerSpec } from "#alert/handler.ts";
import { DELETED_HANDLER_KEPT_MS } from "#alert/limits.ts";
import type { Cancel, Clock } from "#lib/clock.ts";
import { encodeJson } from "#lib/formats/json.ts";
import { handlerKey } from "./receiver-backoff.ts";

interface Deleted {
  /** Absent for a handler of a person on call. */
  readonly spec: HandlerSpec | undefined;
  /** The topic's states when the handler was deleted. */
  readonly states: ReadonlySet<EventState>;
  readonly cancel: Cancel;
}

export class DeletedHandlers {
  readonly #clock: Clock;
  readonly #forget: (topic: string, id: string) => void;
  readonly #deleted = new Map<string, Deleted>();

  /** `forget`: the handler has not come back. */
  constructor(clock: Clock, forget: (topic: string, id: string) => void) {
    this.#clock = clock;
    this.#forget = forget;
  }

  has(topic: string, id: string): boolean {
    return this.#deleted.size > 0 && this.#deleted.has(handlerKey(topic, id));
  }

  add(topic: string, id: string, states: readonly EventState[], spec?: HandlerSpec): void {
    this.defined(topic, id);
    const cancel = this.#clock.after(DELETED_HANDLER_KEPT_MS, () => {
      this.#deleted.delete(handlerKey(topic, id));
      this.#forget(topic, id);
    });
    this.#deleted.set(handlerKey(topic, id), { spec, states: new Set(states), cancel });
  }

  /** The topic's states when the handler was deleted; `undefined`: it was not. */
  statesBefore(topic: string, id: string): ReadonlySet<EventState> | undefined {
    return this.#deleted.get(handlerKey(topic, id))?.states;
  }

  /** There is such a handler again. */
  defined(topic: string, id: string): void {
    const key = handlerKey(topic, id);
    this.#deleted.get(key)?.cancel();
    this.#deleted.delete(key);
  }

  /** The ID that a handler had until it was deleted, if only its ID has changed. */
  idBefore(spec: HandlerSpec): string | undefined {
    for (const { spec: before } of this.#deleted.values()) {
      if (before !== undefined && areAlike(before, spec)) return before.id;
    }
    return undefined;
  }
}

/** Equal but for the ID. */
export function areAlike(a: HandlerSpec, b: HandlerSpec): boolean {
  if (a.topic !== b.topic || a.kind !== b.kind) return false;
  return encodeJson({ ...a, id: "" }) === encodeJson({ ...b, id: "" });
}
