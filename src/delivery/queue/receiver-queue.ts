/**
 * The queue for one receiver, shared by all handlers that send to it.
 *
 * Receivers limit requests per account, so these handlers share one rate limit (`rate-limiter.ts`).
 * `priority.ts` decides the order. A handler without a receiver key has its own queue.
 */

import type { Level } from "#alert/level.ts";
import { LINES_SWEEP_AT } from "#alert/limits.ts";
import type { Outcome } from "#alert/outcome.ts";
import type { ReceiverRate } from "#alert/ports.ts";
import type { Cancel, Clock } from "#lib/clock.ts";
import { PriorityQueue, type QueueEntry } from "./priority.ts";
import { RateLimiter } from "./rate-limiter.ts";

export class ReceiverQueue {
  readonly #clock: Clock;
  readonly #newPace: () => RateLimiter;
  #pace: RateLimiter;
  readonly #order = new PriorityQueue();
  #wakeAt = Number.POSITIVE_INFINITY;
  #cancelWake: Cancel = () => {};

  constructor(clock: Clock, newPace: () => RateLimiter) {
    this.#clock = clock;
    this.#newPace = newPace;
    this.#pace = newPace();
  }

  /** Queues an entry, which a later `run` starts. For `number`, see `priority.ts`. */
  enter(level: Level, start: () => void, number?: number): QueueEntry {
    if (this.isIdle()) this.#pace = this.#newPace();
    return this.#order.enter(level, start, number);
  }

  /** Records the start of an attempt and returns its time. Call it from an entry's `start`. */
  begin(): number {
    const now = this.#clock.monoMs();
    this.#pace.begin(now);
    return now;
  }

  /** Records the outcome of an attempt. Call `run` afterwards to start the next entries. */
  end(begunAt: number, outcome: Outcome): void {
    const now = this.#clock.monoMs();
    if (outcome.kind === "sent") this.#pace.took(now);
    else if (outcome.kind === "slower") this.#pace.refused(begunAt, now, outcome.afterMs);
    else this.#pace.failed(now, outcome.kind === "retry" ? outcome.afterMs : undefined);
  }

  /** Starts as many entries as the rate limit allows. */
  run(): void {
    for (;;) {
      if (this.#order.isEmpty) return;
      const waitMs = this.#pace.waitMs(this.#clock.monoMs());
      if (waitMs > 0) {
        this.#wakeIn(waitMs);
        return;
      }
      this.#order.take()?.start();
    }
  }

  /** True if the queue is empty and has no rate limit to remember. */
  isIdle(): boolean {
    return this.#order.isEmpty && this.#pace.isForgotten(this.#clock.monoMs());
  }

  /** True if the receiver has throttled recently. */
  get isPaced(): boolean {
    return this.#pace.isPaced;
  }

  /** The time between the starts of two requests, ms; 0 = no limit. */
  get gapMs(): number {
    return this.#pace.gapMs;
  }

  /** Returns the remaining pause or gap, in ms. */
  pausedMs(): number {
    return this.#pace.pausedMs(this.#clock.monoMs());
  }

  /** Adopts another member's rate limit, unless this member has sent to the receiver recently. */
  heard(pace: ReceiverRate): void {
    this.#pace.heard(this.#clock.monoMs(), pace);
  }

  /** The time since the receiver last accepted a request, ms; infinite when it never has. */
  refusingMs(): number {
    return this.#clock.monoMs() - this.#pace.tookAt;
  }

  #wakeIn(waitMs: number): void {
    const at = this.#clock.monoMs() + waitMs;
    if (at >= this.#wakeAt) return;
    this.#cancelWake();
    this.#wakeAt = at;
    this.#cancelWake = this.#clock.after(waitMs, () => {
      this.#wakeAt = Number.POSITIVE_INFINITY;
      this.run();
    });
  }
}

/** All receiver queues of this process, by receiver key. */
export class ReceiverQueues {
  readonly #clock: Clock;
  readonly #inFlightMax: number;
  readonly #lines = new Map<string, ReceiverQueue>();

  constructor(clock: Clock, inFlightMax: number) {
    this.#clock = clock;
    this.#inFlightMax = inFlightMax;
  }

  of(name: string): ReceiverQueue {
    let line = this.#lines.get(name);
    if (line === undefined) {
      if (this.#lines.size % LINES_SWEEP_AT === LINES_SWEEP_AT - 1) this.#sweep();
      line = new ReceiverQueue(this.#clock, () => new RateLimiter(this.#inFlightMax));
      this.#lines.set(name, line);
    }
    return line;
  }

  /**
   * Creates a private queue for a handler without a receiver key. It starts at full concurrency.
   */
  own(inFlightMax: number): ReceiverQueue {
    return new ReceiverQueue(this.#clock, () => new RateLimiter(inFlightMax, inFlightMax));
  }

  /** Removes idle queues, which accumulate because receiver keys change with the configuration. */
  #sweep(): void {
    for (const [name, line] of this.#lines) if (line.isIdle()) this.#lines.delete(name);
  }
}
