/**
 * Runs every tick of a rule in order, for rules that read only their own period.
 *
 * A failed period is retried, and later ones wait for it. It is skipped only if it is too old, or if
 * it keeps failing while the following period can be read, as when its own rows exceed a limit.
 */

import { formatTime, type Time } from "#lib/time.ts";
import {
  PARTIAL_RETRY_MS,
  PERIOD_FAILURES_MAX,
  QUERY_RETRY_FIRST_MS,
  QUERY_RETRY_MAX_MS,
  SCHEDULE_WAIT_MS_MAX,
} from "../limits.ts";
import type { NodeContext } from "../node.ts";
import type { PeriodCursor, SkippedPeriods } from "./period-cursor.ts";

export interface PeriodReader {
  readonly isStopped: boolean;
  /**
   * Runs the query, and delivers either all of its result or nothing. Returns true after calling
   * `delivered`, which it does before the task can be saved.
   */
  read(
    tick: Time,
    options: { readonly takesPartial: boolean; readonly countsError: boolean },
    delivered: (isWhole: boolean) => void,
  ): Promise<boolean>;
  /** Runs the query, and discards its result. */
  canRead(tick: Time): Promise<boolean>;
  reportSkipped(count: number, message: string): void;
}

export class EveryPeriod {
  /** True while an earlier tick keeps a due tick waiting. */
  isBehind = false;
  /** The age of the tick that is being read while the rule is behind, in ms. */
  lagMs = 0;
  readonly #cursor: PeriodCursor;
  readonly #reader: PeriodReader;
  readonly #context: NodeContext;
  /** The range that was reported last. An adjacent range extends it. */
  #skipped: SkippedPeriods | undefined;

  constructor(cursor: PeriodCursor, reader: PeriodReader, context: NodeContext) {
    this.#cursor = cursor;
    this.#reader = reader;
    this.#context = context;
  }

  /** Each query runs `delayMs` after its tick. Never resolves once the task has stopped. */
  async run(delayMs: number): Promise<void> {
    const { clock } = this.#context.services;
    this.#cursor.start();
    while (!this.#reader.isStopped) {
      const now = clock.now();
      const skipped = this.#cursor.bound(now);
      if (skipped !== undefined) this.#report(skipped, "they are too old to catch up on");
      const tick = this.#cursor.next();
      if (tick === undefined) return;
      const waitMs = tick.ms + delayMs - now.ms;
      if (waitMs > 0) [this.isBehind, this.lagMs] = [false, 0];
      if (waitMs > 0) await this.#pause(Math.min(waitMs, SCHEDULE_WAIT_MS_MAX));
      else await this.#readPeriod(tick);
    }
  }

  /** Returns when the cursor has passed the tick. */
  async #readPeriod(first: Time): Promise<void> {
    const { clock } = this.#context.services;
    let [tick, waitMs, ownFailures, countAtMs] = [first, QUERY_RETRY_FIRST_MS, 0, 0];
    const delivered = (isWhole: boolean): void => {
      if (!isWhole) this.#report(this.#cursor.periodOf(tick), "the result stayed partial");
      this.#cursor.advance(tick);
    };
    for (let canReadNext = false; !this.#reader.isStopped; ) {
      const nowMs = clock.now().ms;
      const following = this.#cursor.next(tick);
      this.isBehind = following !== undefined && following.ms <= nowMs;
      this.lagMs = this.isBehind ? nowMs - tick.ms : 0;
      // As for other rules, there is one error per tick.
      const countsError = nowMs >= countAtMs;
      if (countsError) countAtMs = this.#cursor.next(clock.now())?.ms ?? Infinity;
      const takesPartial = nowMs - tick.ms >= PARTIAL_RETRY_MS || ownFailures > 0;
      if (await this.#reader.read(tick, { takesPartial, countsError }, delivered)) return;
      ownFailures = canReadNext ? ownFailures + 1 : 0;
      if (ownFailures >= PERIOD_FAILURES_MAX) {
        this.#report(this.#cursor.periodOf(tick), "the query fails only for this period");
        this.#cursor.advance(tick);
        return;
      }
      const untilTickMs = Math.max(QUERY_RETRY_FIRST_MS, countAtMs - clock.now().ms);
      await this.#pause(canReadNext ? QUERY_RETRY_FIRST_MS : Math.min(waitMs, untilTickMs));
      waitMs = Math.min(2 * waitMs, QUERY_RETRY_MAX_MS);
      const skipped = this.#cursor.bound(clock.now());
      if (skipped !== undefined) {
        this.#report(skipped, "they are too old to catch up on");
        const oldest = this.#cursor.next();
        if (oldest === undefined || oldest.ms > clock.now().ms) return;
        tick = oldest;
      }
      canReadNext = await this.#canReadLater(tick);
    }
  }

  /** Tries the newest time, because the periods right after a faulty one are often faulty too. */
  async #canReadLater(tick: Time): Promise<boolean> {
    const now = this.#context.services.clock.now();
    const following = this.#cursor.next(tick);
    return following !== undefined && following.ms <= now.ms && (await this.#reader.canRead(now));
  }

  #report(skipped: SkippedPeriods, why: string): void {
    const { from } = this.#skipped?.to.ms === skipped.from.ms ? this.#skipped : skipped;
    this.#skipped = { ...skipped, from };
    const [start, end] = [from, skipped.to].map(({ ms, ns }) => formatTime(ms, ns));
    this.#reader.reportSkipped(
      skipped.count,
      `has skipped the rows from ${start} to ${end}: ${why}`,
    );
  }

  #pause(ms: number): Promise<void> {
    if (!this.#reader.isStopped) this.#cursor.renewMark();
    return new Promise((resolve) => void this.#context.after(ms, resolve));
  }
}
