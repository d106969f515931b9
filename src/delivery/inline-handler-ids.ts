/**
 * Handlers of a script are called by their places: `slack0`, `post1`. When the script changes, what waits for one of them is for
 * the handler that goes on in its place.
 */

import type { Former } from "./handler-registry.ts";

/** A handler of a script. */
export interface Placed extends Partial<Former> {
  readonly id: string;
  readonly kind: string;
  /** See `Handler.receiver`. */
  readonly receiver: string;
}

/** Signs that two handlers are the same, the surest first. */
const SIGNS: readonly ((a: Placed, b: Placed) => boolean)[] = [
  (a, b) => a.kind === b.kind && a.receiver === b.receiver,
  (a, b) => a.kind === b.kind,
  (a, b) => placeOf(a) === placeOf(b),
];

export class InlinePlaces {
  /** Of topics whose task does not run. */
  readonly #closed = new Map<string, readonly Placed[]>();

  closed(topic: string, handlers: readonly Placed[]): void {
    if (handlers.length > 0) this.#closed.set(topic, handlers);
  }

  forget(topic: string): void {
    this.#closed.delete(topic);
  }

  /** The earlier handlers, each with the ID of the one that goes on in its place; `undefined`: none does. */
  opened(topic: string, handlers: readonly Placed[]): ReadonlyMap<Placed, string | undefined> {
    const before = this.#closed.get(topic) ?? [];
    this.#closed.delete(topic);
    const ids = new Map<Placed, string>();
    const free = new Set(handlers);
    for (const areSame of SIGNS) {
      for (const old of before) {
        if (ids.has(old)) continue;
        const now = [...free].find((one) => areSame(old, one));
        if (now === undefined) continue;
        free.delete(now);
        ids.set(old, now.id);
      }
    }
    return new Map(before.map((old) => [old, ids.get(old)]));
  }
}

function placeOf({ id, kind }: Placed): string {
  return id.slice(kind.length);
}
