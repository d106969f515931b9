/**
 * Limits the owed events that one check hands to each handler.
 *
 * After a storm or a long silence, more events may be owed than a queue takes, and events that the queue refuses would count as
 * refused by the receiver. So owed events get half of the free places, new events the other half, and the rest follows with the
 * next checks.
 */

import { handlerKey } from "./receiver-backoff.ts";

export class RetryBudget {
  readonly #freeOf: (topic: string, handler: string) => number;
  /** By handler. */
  readonly #left = new Map<string, number>();
  /** Handlers that have no place for some of what they are owed. */
  readonly full = new Set<string>();

  /** `freeOf`: places in a handler's queue. */
  constructor(freeOf: (topic: string, handler: string) => number) {
    this.#freeOf = freeOf;
  }

  /** Takes a place; false when there is none in this look. */
  take(topic: string, handler: string): boolean {
    const key = handlerKey(topic, handler);
    const left = this.#left.get(key) ?? Math.ceil(this.#freeOf(topic, handler) / 2);
    if (left <= 0) {
      this.full.add(key);
      return false;
    }
    this.#left.set(key, left - 1);
    return true;
  }
}
