/** A process's clock in virtual time: it drifts with its host, stops only in a suspension, and dies with its start. */

import type { Cancel, Clock } from "#lib/clock.ts";
import type { Time } from "#lib/time.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SimMember } from "./sim-member.ts";

/** Added to every timer, ms, so that rounding never fires it early. */
const LATE_MS = 0.001;
/** Real timers are late by varying fractions of a millisecond, which end up in computed times. */
const JITTER_MS = 0.01;

export class MemberClock implements Clock {
  readonly #scheduler: Scheduler;
  readonly #member: SimMember;
  readonly #boot: number;

  constructor(scheduler: Scheduler, member: SimMember, boot: number) {
    this.#scheduler = scheduler;
    this.#member = member;
    this.#boot = boot;
  }

  monoMs(): number {
    return this.#member.localMs - this.#member.suspendedMs;
  }

  now(): Time {
    const wall = this.#member.wallOffsetMs + this.#member.localMs;
    const ms = Math.floor(wall);
    return { ms, ns: Math.floor((wall - ms) * 1e6) };
  }

  after(delayMs: number, run: () => void): Cancel {
    let cancelled = false;
    const rate = 1 + this.#member.driftPpm / 1e6;
    const waitMs = Math.max(0, delayMs) / rate;
    // It depends only on the due time, so that simultaneous timers keep their order.
    const dueMs = Math.round(this.#scheduler.now + waitMs);
    const jitterMs = delayMs > 0 ? (JITTER_MS * (dueMs % 7)) / 7 : 0;
    const dueMonoMs = this.monoMs() + delayMs;
    const { suspendedMs } = this.#member;
    this.#scheduler.after(waitMs + LATE_MS + jitterMs, () => {
      if (cancelled || !this.#member.runs(this.#boot)) return;
      this.#member.run(() => {
        if (cancelled) return;
        if (this.#member.suspendedMs === suspendedMs) run();
        else this.after(dueMonoMs - this.monoMs(), () => cancelled || run());
      });
    });
    return () => {
      cancelled = true;
    };
  }
}
