/**
 * Remembers whether a handler's receiver accepts notifications from this member, and logs failures: the first one at once, with
 * the receiver's reason, then one line a minute with a count, so that a dead receiver neither hides nor fills the log. A receiver
 * that only wants fewer requests gets a warning of its own.
 */

import type { AlertEvent } from "#alert/event.ts";
import { FAILURES_LOG_MS, OWN_FAILURE_MS } from "#alert/limits.ts";
import type { Cancel, Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";

type FailedEvent = Pick<AlertEvent, "id">;

export class HandlerHealth {
  readonly #clock: Clock;
  readonly #log: Log;
  /** The reason why the last attempt failed. */
  #reason = "";
  #failedAt = Number.NEGATIVE_INFINITY;
  /** Events with a failed attempt of this member. */
  readonly #tried = new WeakSet<FailedEvent>();
  /** Another member has sent what this one could not. */
  #isOwnFailure = false;
  /** Since the last line. */
  #failures = 0;
  #lastError = "";
  #cancelLine: Cancel | undefined;
  /** When the log last said that the receiver wants less. */
  #slowedAt = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, log: Log) {
    this.#clock = clock;
    this.#log = log;
  }

  /**
   * The reason why the last attempt failed; empty after the receiver has accepted something else, here or from another member.
   * Where only this member failed with an event, the reason stays for a while.
   */
  get reason(): string {
    const age = this.#clock.monoMs() - this.#failedAt;
    if (this.#isOwnFailure && age >= OWN_FAILURE_MS) this.#reason = "";
    return this.#reason;
  }

  worked(): void {
    this.#reason = "";
  }

  /** Another member has sent an event: the receiver is well, but this member may not reach it. */
  sentElsewhere(event: FailedEvent): void {
    if (this.#tried.has(event)) this.#isOwnFailure = true;
    else this.#reason = "";
  }

  /** The receiver is well and wants less. */
  slowed(reason: string, waiting: number): void {
    this.#reason = "";
    const now = this.#clock.monoMs();
    if (now - this.#slowedAt < FAILURES_LOG_MS) return;
    this.#slowedAt = now;
    this.#log.warn("the receiver asks for a slower pace, events wait", { waiting, err: reason });
  }

  failed(
    event: FailedEvent,
    error: string,
    next: "will retry" | "will not retry" = "will retry",
  ): void {
    this.#reason = error;
    this.#failedAt = this.#clock.monoMs();
    this.#tried.add(event);
    this.#isOwnFailure = false;
    this.#lastError = error;
    if (this.#cancelLine === undefined) {
      this.#log.error(`failed to deliver event, ${next}`, { event: event.id, err: error });
      this.#armLine();
      return;
    }
    this.#failures++;
  }

  close(): void {
    this.#cancelLine?.();
    this.#say();
  }

  #armLine(): void {
    this.#cancelLine = this.#clock.after(FAILURES_LOG_MS, () => {
      this.#cancelLine = undefined;
      if (this.#say()) this.#armLine();
    });
  }

  /** False when nothing failed since the last line. */
  #say(): boolean {
    if (this.#failures === 0) return false;
    const failures = this.#failures;
    this.#log.error("failed to deliver events", { failures, err: this.#lastError });
    this.#failures = 0;
    return true;
  }
}
