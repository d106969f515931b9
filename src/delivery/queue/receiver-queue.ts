/**
 * The line before a receiver: all notifications for it wait here, whatever event ID, handler or task they are of.
 *
 * A receiver counts the requests of an account, not of our handlers, so the pace it asks for holds for all of them (`rate-limiter.ts`).
 * `priority.ts` says whose turn is next. Handlers whose receiver has no name have a line of their own.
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

  /** Waits for a turn, which comes with a `run`. `number`: see `TurnOrder`. */
  enter(level: Level, start: () => void, number?: number): QueueEntry {
    if (this.isIdle()) this.#pace = this.#newPace();
    return this.#order.enter(level, start, number);
  }

  /** An attempt begins; returns when. To be called within a turn. */
  begin(): number {
    const now = this.#clock.monoMs();
    this.#pace.begin(now);
    return now;
  }

  /** The attempt that began then is over; `run` lets others begin. */
  end(begunAt: number, outcome: Outcome): void {
    const now = this.#clock.monoMs();
    if (outcome.kind === "sent") this.#pace.took(now);
    else if (outcome.kind === "slower") this.#pace.refused(begunAt, now, outcome.afterMs);
    else this.#pace.failed(now, outcome.kind === "retry" ? outcome.afterMs : undefined);
  }

  /** Lets begin who may. */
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

  /** Nobody waits, and nothing is remembered that matters. */
  isIdle(): boolean {
    return this.#order.isEmpty && this.#pace.isForgotten(this.#clock.monoMs());
  }

  /** Has the receiver asked for less lately? */
  get isPaced(): boolean {
    return this.#pace.isPaced;
  }

  /** The time between the starts of two requests, ms; 0 = no limit. */
  get gapMs(): number {
    return this.#pace.gapMs;
  }

  /** The rest of the pause, or of the gap after the last request, ms. */
  pausedMs(): number {
    return this.#pace.pausedMs(this.#clock.monoMs());
  }

  /** Takes over the pace that the receiver has asked another member for, unless this member has sent it something lately. */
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

/** All lines of this process, by the names that handlers give their receivers. */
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

  /** For a handler whose receiver has no name: nobody else uses it, and it starts with all there may be. */
  own(inFlightMax: number): ReceiverQueue {
    return new ReceiverQueue(this.#clock, () => new RateLimiter(inFlightMax, inFlightMax));
  }

  /** Names change with the configuration. */
  #sweep(): void {
    for (const [name, line] of this.#lines) if (line.isIdle()) this.#lines.delete(name);
  }
}
