/**
 * Limits the concurrent queries of one source, so that slow rules cannot starve the others.
 *
 * Queries start in order of arrival. While the source has quick rules, one slot is kept from the
 * rules that were slow last time. If all slots turn out to be held by slow queries, as when a table
 * gets locked, the youngest is asked to give its slot to a waiting quick rule.
 */

import type { Clock } from "#lib/clock.ts";
import { QUICK_RULES_REMEMBERED_MS, SLOW_QUERY_MS } from "./limits.ts";

export interface SlotRequest {
  /** True if the rule's previous query was slow. */
  readonly isSlow: boolean;
  /** Aborts the query, which then releases its slot and waits again. False if it is too late. */
  interrupt(): boolean;
}

interface Waiter {
  readonly order: number;
  resolve(): void;
}

export class ConnectionSlots {
  size = 1;
  readonly #clock: Clock;
  /** When each running query started, oldest first. */
  readonly #running = new Map<SlotRequest, number>();
  readonly #quick = new Map<SlotRequest, Waiter>();
  readonly #slow = new Map<SlotRequest, Waiter>();
  #arrivals = 0;
  #lastQuickMs = Number.NEGATIVE_INFINITY;
  #isWatching = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns `undefined` if a slot is free now. The promise rejects if `signal` aborts first. */
  acquire(request: SlotRequest, signal: AbortSignal): Promise<void> | undefined {
    const queue = request.isSlow ? this.#slow : this.#quick;
    if (queue.size === 0 && this.#hasRoom(request.isSlow)) {
      this.#running.set(request, this.#clock.monoMs());
      return undefined;
    }
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    queue.set(request, { order: this.#arrivals++, resolve });
    signal.addEventListener("abort", () => queue.delete(request) && reject(signal.reason));
    this.#watch();
    return promise;
  }

  /** Returns whether the query was slow, or `undefined` if it never had a slot. */
  release(request: SlotRequest): boolean | undefined {
    const [sinceMs, nowMs] = [this.#running.get(request), this.#clock.monoMs()];
    if (sinceMs === undefined) return undefined;
    this.#running.delete(request);
    const wasSlow = nowMs - sinceMs >= SLOW_QUERY_MS;
    if (!wasSlow) this.#lastQuickMs = nowMs;
    while (this.#startNext());
    return wasSlow;
  }

  #startNext(): boolean {
    const [quick] = this.#quick;
    const [slow] = this.#slow;
    const isSlowNext =
      slow !== undefined && slow[1].order < (quick?.[1].order ?? Infinity) && this.#hasRoom(true);
    const next = isSlowNext ? slow : quick;
    if (next === undefined || !this.#hasRoom(false)) return false;
    const [request, { resolve }] = next;
    (isSlowNext ? this.#slow : this.#quick).delete(request);
    this.#running.set(request, this.#clock.monoMs());
    resolve();
    return true;
  }

  #hasRoom(isSlow: boolean): boolean {
    if (this.#running.size >= this.size) return false;
    if (!isSlow || this.size === 1) return true;
    const hasQuickRules =
      this.#quick.size > 0 || this.#clock.monoMs() - this.#lastQuickMs < QUICK_RULES_REMEMBERED_MS;
    return !hasQuickRules || this.#slowCount() < this.size - 1;
  }

  #slowCount(): number {
    const slowMs = this.#clock.monoMs() - SLOW_QUERY_MS;
    return [...this.#running].filter(([{ isSlow }, sinceMs]) => isSlow || sinceMs <= slowMs).length;
  }

  /** The only slot of a source is never taken away, because its query might never finish. */
  #watch(): void {
    if (this.#isWatching || this.#quick.size === 0 || this.size === 1) return;
    this.#isWatching = true;
    this.#clock.after(SLOW_QUERY_MS / 4, () => {
      this.#isWatching = false;
      if (this.#quick.size > 0 && this.#slowCount() >= this.size)
        [...this.#running.keys()].findLast((request) => request.interrupt());
      this.#watch();
    });
  }
}
