/**
 * The position of a rule that must read every period. Each tick follows from the previous one, so
 * periods meet exactly, however late they run. The position is saved with the task, and shared with
 * the other members for a failover.
 */

import { Type } from "@sinclair/typebox";
import { decoder } from "#lib/decoder.ts";
import { type DurationNs, neg } from "#lib/int64.ts";
import { addDuration, type Time } from "#lib/time.ts";
import { timerMs } from "../calls.ts";
import type { PeriodMark } from "../io-ports.ts";
import {
  CATCH_UP_MS_MAX,
  CATCH_UP_PERIODS_MAX,
  CURSOR_AHEAD_MS_MAX,
  RESUME_STOPPED_MS,
} from "../limits.ts";
import type { NodeContext } from "../node.ts";
import { type ScheduleSpec, sharedPhaseOf, type TickTimes, tickTimes } from "./batch-schedule.ts";

const Float = Type.Number();
const readMark = decoder<PeriodMark>(
  Type.Object({ ms: Float, ns: Float, stoppedMs: Type.Optional(Float) }),
);

/** Ticks that are not evaluated. Their periods end after `from`, and no later than `to`. */
export interface SkippedPeriods {
  readonly from: Time;
  readonly to: Time;
  readonly count: number;
}

export class PeriodCursor {
  readonly #context: NodeContext;
  readonly #times: TickTimes;
  readonly #everyMs: number;
  readonly #offset: DurationNs;
  /** The last tick that was evaluated or skipped. */
  #last: Time;
  #saved: PeriodMark | undefined;
  #stoppedMs: number | undefined;

  constructor(schedule: ScheduleSpec, offset: DurationNs, context: NodeContext) {
    this.#context = context;
    this.#times = tickTimes(schedule);
    this.#everyMs = timerMs(schedule.every);
    this.#offset = offset;
    this.#last = { ms: context.services.clock.now().ms, ns: 0 };
    context.saved({
      save: () => this.#mark(),
      load: (saved) => {
        this.#saved = readMark(saved);
      },
    });
  }

  /** Continues after the last period that this member or another one has read. */
  start(): void {
    const { services, task, definition } = this.#context;
    const nowMs = services.clock.now().ms;
    const [latest] = [this.#saved, services.periods?.get(task.id, definition.name)]
      .filter((mark) => mark !== undefined)
      .sort((a, b) => b.ms - a.ms);
    if (latest !== undefined && nowMs - (latest.stoppedMs ?? nowMs) <= RESUME_STOPPED_MS)
      this.#last = addDuration(latest.ms, latest.ns, this.#offset);
    this.#share();
    this.#context.saveSoon();
  }

  /** An edit stops a task only briefly. A task that stays disabled owes no periods for that time. */
  recordStop(): void {
    this.#stoppedMs = this.#context.services.clock.now().ms;
    this.#share();
  }

  /** A member that the task has moved away from marks it as stopped, although it still runs here. */
  renewMark(): void {
    const { services, task, definition } = this.#context;
    const mark = services.periods?.get(task.id, definition.name);
    if (mark === undefined || mark.stoppedMs !== undefined) this.#share();
  }

  /** The tick after `tick`, by default the oldest that is owed. It may be in the future. */
  next(tick = this.#last): Time | undefined {
    return this.#times(tick, sharedPhaseOf(this.#context));
  }

  /** Records that `tick` needs no further query. */
  advance(tick: Time): void {
    this.#last = tick;
    this.#share();
  }

  /** The time between the previous tick and `tick`, shifted by the offset. */
  periodOf(tick: Time): SkippedPeriods {
    return { from: this.#stopOf(this.#last), to: this.#stopOf(tick), count: 1 };
  }

  /** Skips the ticks that are too old to catch up on, and follows a clock that was set back. */
  bound(now: Time): SkippedPeriods | undefined {
    if (this.#last.ms > now.ms + CURSOR_AHEAD_MS_MAX) this.advance({ ms: now.ms, ns: 0 });
    const spanMs = Math.min(CATCH_UP_MS_MAX, CATCH_UP_PERIODS_MAX * this.#everyMs || Infinity);
    const oldestMs = now.ms - Math.max(spanMs, CURSOR_AHEAD_MS_MAX);
    if (this.#last.ms >= oldestMs) return undefined;
    const first = this.next();
    if (first === undefined || first.ms > oldestMs) return undefined;
    // A cron schedule is not counted, because computing each of its times is slow.
    const more = this.#everyMs > 0 ? Math.floor((oldestMs - first.ms) / this.#everyMs) : 0;
    const last =
      this.#everyMs > 0
        ? { ms: first.ms + Math.round(more * this.#everyMs), ns: first.ns }
        : { ms: oldestMs, ns: 0 };
    const skipped = { ...this.periodOf(last), count: more + 1 };
    this.advance(last);
    return skipped;
  }

  #stopOf({ ms, ns }: Time): Time {
    return addDuration(ms, ns, neg(this.#offset));
  }

  /** It holds the end of the period instead of the tick, so that a new offset leaves no gap. */
  #mark(): PeriodMark {
    const [{ ms, ns }, stoppedMs] = [this.#stopOf(this.#last), this.#stoppedMs];
    return stoppedMs === undefined ? { ms, ns } : { ms, ns, stoppedMs };
  }

  #share(): void {
    const { services, task, definition, taskMaster } = this.#context;
    if (taskMaster === "main") services.periods?.set(task.id, definition.name, this.#mark());
  }
}
