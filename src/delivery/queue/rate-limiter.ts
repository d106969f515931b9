/**
 * Finds the rate at which a receiver accepts requests, from its answers alone.
 *
 * A receiver is *free* as long as it has never asked for fewer requests: they go out side by side. Their number doubles with each
 * round of answers, so a healthy receiver gets a burst as fast as it can take it, and a slow one refuses some before hundreds are
 * sent. It is *paced* once it has asked for fewer: all requests wait for the pause that it wants, and then go one by one, at the
 * mean rate that it accepted before, with the pause counted in. After a row of accepted requests the gap between them is
 * shortened. If the receiver refuses that, the old gap comes back, and the next trial needs twice as many answers and is a
 * smaller step. So a fixed limit costs a handful of refusals however many alerts there are, and a receiver that recovers is
 * noticed.
 */

import { PACE_LIMITS as limits } from "#alert/limits.ts";
import type { ReceiverRate } from "#alert/ports.ts";

/** Its multiples fall evenly between whole numbers, and never on the same spot. */
const GOLDEN = 0.618;

export class RateLimiter {
  /** Requests under way at a time, now and at most. */
  #window: number;
  readonly #windowMax: number;
  #widenedAt = Number.NEGATIVE_INFINITY;
  #inFlight = 0;
  #lastStartAt = Number.NEGATIVE_INFINITY;

  /** Between the starts of two requests, ms; 0 = free. */
  #gapMs = 0;
  /** The gap follows from nothing that the receiver took: it is halved with every answer. */
  #isGuess = false;
  #guesses = 0;
  /** The gap to go back to when the present one, on trial, is refused. */
  #provenGapMs: number | undefined;
  /** Answers in a row after which a shorter gap is tried, and those there were. */
  #patience = limits.patienceMin;
  #row = 0;
  /** The factor by which the next trial shortens the gap; it approaches 1 while trials are refused. */
  #trial = limits.faster;

  #pausedUntil = Number.NEGATIVE_INFINITY;
  /** The last pause that it asked for. */
  #pausedMs = 0;
  /** The receiver asked for less, and the gap was not adjusted yet: answers may still be on their way. */
  #isSlowed = false;
  #slowedAt = Number.NEGATIVE_INFINITY;
  /** Since the last pause, or since it was idle: when that was, and what the receiver took. */
  #stretchAt = Number.NEGATIVE_INFINITY;
  #taken = 0;
  #tookAt = Number.NEGATIVE_INFINITY;

  constructor(windowMax: number, windowFirst = limits.windowFirst) {
    this.#windowMax = windowMax;
    this.#window = Math.min(windowFirst, windowMax);
  }

  /** Has it asked for less lately? */
  get isPaced(): boolean {
    return this.#gapMs > 0 || this.#isSlowed;
  }

  /** Is no request under way, and all knowledge too old to count? */
  isForgotten(now: number): boolean {
    return this.#inFlight === 0 && now - this.#nextAt() > limits.rememberedMs;
  }

  /** When the receiver last took anything. */
  get tookAt(): number {
    return this.#tookAt;
  }

  get gapMs(): number {
    return this.#gapMs;
  }

  /** The rest of the pause, or of the gap after the last request, ms. */
  pausedMs(now: number): number {
    return Math.max(0, this.#nextAt() - now);
  }

  /** The time until the next request may begin, ms: 0 = now, infinite = when one under way has ended. */
  waitMs(now: number): number {
    const pausedMs = this.pausedMs(now);
    // Less is lost when it is added to the time: a timer for it would come at once, again and again.
    if (pausedMs > limits.leastMs) return pausedMs;
    if (this.#inFlight < this.#window) return 0;
    if (this.#window >= this.#windowMax) return Number.POSITIVE_INFINITY;
    const untilWider = this.#widenedAt + limits.widenMs - now;
    if (untilWider > limits.leastMs) return untilWider;
    // The receiver is not fast, but does not refuse either.
    this.#window = Math.min(2 * this.#window, this.#windowMax);
    this.#widenedAt = now;
    return 0;
  }

  /** The pace that another member was asked for counts where nothing was learned lately. */
  heard(now: number, { gapMs, pausedMs }: ReceiverRate): void {
    if (now - this.#lastStartAt <= limits.rememberedMs) return;
    this.#gapMs = Math.min(gapMs, limits.gapMaxMs);
    this.#pausedUntil = now + Math.min(pausedMs, limits.askedMaxMs);
  }

  begin(now: number): void {
    if (this.#isSlowed) this.#adjust();
    if (now - this.#nextAt() >= limits.idleMs) {
      this.#stretchAt = now;
      this.#taken = 0;
    }
    if (this.#inFlight === 0) this.#widenedAt = now;
    this.#lastStartAt = now;
    this.#inFlight++;
  }

  /** The receiver took it. */
  took(now: number): void {
    this.#answered(now);
    this.#taken++;
    this.#tookAt = now;
    if (this.#gapMs === 0 || this.#isSlowed) return;
    if (this.#isGuess) this.#shorten(0.5);
    else if (++this.#row >= this.#patience) this.#tryFaster();
  }

  /** The request failed, which says nothing about pace; `afterMs`: the receiver wants to be left alone for so long. */
  failed(now: number, afterMs = 0): void {
    this.#answered(now);
    if (afterMs > 0) this.#pause(now, afterMs);
  }

  /** The receiver wants less; `afterMs`: it said for how long it wants nothing. */
  refused(begunAt: number, now: number, afterMs: number | undefined): void {
    this.#inFlight--;
    const ownMs = Math.min(Math.max(limits.pauseMs, 2 * this.#gapMs), limits.pauseMaxMs);
    this.#pause(now, Math.max(0, afterMs ?? ownMs));
    // Requests that went out before it was known are refused for the same reason.
    if (begunAt <= this.#slowedAt) return;
    this.#slowedAt = now;
    this.#isSlowed = true;
  }

  #pause(now: number, askedMs: number): void {
    this.#pausedMs = Math.min(askedMs, limits.askedMaxMs);
    this.#pausedUntil = Math.max(this.#pausedUntil, now + this.#pausedMs);
  }

  #nextAt(): number {
    return Math.max(this.#pausedUntil, this.#lastStartAt + this.#gapMs);
  }

  #answered(now: number): void {
    if (this.#inFlight >= this.#window && this.#window < this.#windowMax) {
      this.#window++;
      this.#widenedAt = now;
    }
    this.#inFlight--;
  }

  #tryFaster(): void {
    // The last trial went well.
    if (this.#provenGapMs !== undefined) {
      this.#patience = this.#leastPatience();
      this.#trial = Math.max(this.#trial ** 2, limits.fastest);
    }
    this.#row = 0;
    this.#provenGapMs = this.#gapMs;
    this.#shorten(this.#trial);
  }

  #shorten(factor: number): void {
    this.#gapMs *= factor;
    if (this.#gapMs < limits.gapMinMs) this.#gapMs = 0;
  }

  /** Where answers are rare, fewer must do. */
  #leastPatience(): number {
    return Math.min(limits.patienceMin, Math.ceil(limits.patienceMs / this.#gapMs));
  }

  /** The pause is over: how far apart are requests from now on? */
  #adjust(): void {
    const spentMs = this.#pausedUntil - this.#stretchAt;
    if (this.#provenGapMs !== undefined) {
      this.#gapMs = this.#provenGapMs;
      this.#patience = Math.min(2 * this.#patience, limits.patienceMax);
      this.#trial = Math.sqrt(this.#trial);
    } else if (this.#taken > 0) {
      const takenMs = (spentMs / this.#taken) * limits.margin;
      this.#gapMs = Math.min(Math.max(this.#gapMs, takenMs), limits.gapMaxMs);
      this.#isGuess = false;
      this.#patience = this.#leastPatience();
    } else {
      // Other senders use up what the receiver takes, or it takes nothing.
      const leastMs = Math.min(Math.max(this.#pausedMs, limits.gapAnewMs), limits.pauseMs);
      const gapMs = Math.min(Math.max(2 * this.#gapMs, leastMs), limits.gapMaxMs);
      // Never in step with what others do every second or minute.
      this.#guesses++;
      this.#gapMs = gapMs * (0.7 + 0.3 * ((this.#guesses * GOLDEN) % 1));
      this.#isGuess = true;
    }
    this.#provenGapMs = undefined;
    this.#isSlowed = false;
    this.#row = 0;
    this.#window = Math.min(limits.windowFirst, this.#windowMax);
    this.#stretchAt = this.#pausedUntil;
    this.#taken = 0;
  }
}
