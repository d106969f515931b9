/**
 * A backlog or a late query result can raise and resolve an alert at once. The alert is then sent to
 * each receiver whose delay it has outlasted in data time, and its recovery follows.
 */

import { dataTimeOf, type RaisedEvent } from "#alert/event.ts";
import { isLater } from "#alert/incident.ts";
import { OK } from "#alert/level.ts";
import { OVERDUE_AGE_MAX_MS } from "#alert/limits.ts";
import { STAMPS_PER_MS } from "#lib/hybrid-clock.ts";
import type { DeliveryContext } from "../context.ts";
import { BACKLOG_LAG_MS, TIMER_TOLERANCE_MS } from "../limits.ts";

/** How long an alert has fired in data time, and for how long the server has seen it fire. */
export interface Durations {
  readonly lastedMs: number;
  readonly seenMs: number;
}

/** A level that an alert has just fallen below. */
export interface LateFiring {
  /** The first event of the level, and when this member got it. */
  readonly event: RaisedEvent;
  readonly receivedMs: number;
  readonly own: Durations;
  /** Includes the higher levels that came directly before. */
  readonly whole: Durations;
}

interface Start {
  readonly event: RaisedEvent;
  readonly receivedMs: number;
  /** The start of the higher levels that came directly before. */
  readonly earlier: Start | undefined;
}

const NONE: readonly LateFiring[] = [];

/** True if the alert would have outlasted the delay, had its data been punctual. */
export function outlasts({ lastedMs, seenMs }: Durations, delayMs: number): boolean {
  const lagMs = lastedMs - seenMs;
  if (lastedMs < delayMs || lagMs <= TIMER_TOLERANCE_MS) return false;
  // A group that is already running waits for its interval instead.
  return seenMs <= delayMs + TIMER_TOLERANCE_MS || lagMs > BACKLOG_LAG_MS;
}

export class LateFirings {
  readonly #context: DeliveryContext;
  /** By topic and ID, oldest first. Each list is ordered by level. */
  readonly #starts = new Map<string, { readonly atMs: number; starts: readonly Start[] }>();

  constructor(context: DeliveryContext) {
    this.#context = context;
  }

  /** Call with each event. Returns the late firings that it ends, lowest level first. */
  track(event: RaisedEvent): readonly LateFiring[] {
    if (!event.isOverdue && this.#starts.size === 0) return NONE;
    // Summaries and alerts with `.noRecoveries()` are sent although they have resolved.
    if (event.caughtUpFor !== undefined || !event.recoverable) return NONE;
    const key = `${event.topic}\n${event.id}`;
    const nowMs = this.#context.clock.now().ms;
    this.#forgetBefore(nowMs - OVERDUE_AGE_MAX_MS);
    const { atMs = nowMs, starts: before = [] } = this.#starts.get(key) ?? {};
    const last = before.at(-1)?.event;
    if (last ? last.level === event.level || isLater(last.time, event.time) : !event.isOverdue)
      return NONE;
    const ended = before.filter((start) => start.event.level > event.level);
    const starts = before.filter((start) => start.event.level <= event.level);
    if (event.level !== OK && starts.at(-1)?.event.level !== event.level) {
      const earlier = ended[0]?.earlier ?? ended[0];
      starts.push({ event: { ...event, series: null }, receivedMs: nowMs, earlier });
    }
    if (starts.length === 0) this.#starts.delete(key);
    else this.#starts.set(key, { atMs, starts });
    // Only events from data have field types. Other recoveries have the time of the server's clock.
    if (event.fieldTypes === undefined) return NONE;
    return ended.flatMap((start) => this.#firingOf(start, event, nowMs) ?? []);
  }

  #firingOf(start: Start, end: RaisedEvent, nowMs: number): LateFiring | undefined {
    const endMs = Math.min(nowMs, dataTimeOf(end).ms);
    const since = ({ event, receivedMs }: Start): Durations => ({
      lastedMs: endMs - dataTimeOf(event).ms,
      // A member that was suspended gets the punctual events of the others all at once.
      seenMs:
        event.raisedAt !== undefined && end.raisedAt !== undefined
          ? (end.raisedAt - event.raisedAt) / STAMPS_PER_MS
          : nowMs - receivedMs,
    });
    const { earlier = start, event, receivedMs } = start;
    const whole = since(earlier);
    if (whole.lastedMs - whole.seenMs <= TIMER_TOLERANCE_MS) return undefined;
    if (this.#context.silences.coveredAll(event, dataTimeOf(event).ms, endMs)) return undefined;
    return { event, receivedMs, own: since(start), whole };
  }

  /** The recovery of an alert does not always pass through this member. */
  #forgetBefore(ms: number): void {
    for (const [key, { atMs }] of this.#starts) {
      if (atMs >= ms) return;
      this.#starts.delete(key);
    }
  }
}
