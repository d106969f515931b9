/**
 * A backlog or a late query result can raise and resolve an alert at once. The alert is then sent to
 * each receiver whose delay it has outlasted in data time, and its recovery follows.
 */

import { dataTimeOf, type EventState, type RaisedEvent } from "#alert/event.ts";
import { isLater } from "#alert/incident.ts";
import { OK } from "#alert/level.ts";
import { OVERDUE_AGE_MAX_MS } from "#alert/limits.ts";
import type { Route } from "#alertmanager/routes.ts";
import { STAMPS_PER_MS } from "#lib/hybrid-clock.ts";
import type { DeliveryContext } from "../context.ts";
import { BACKLOG_LAG_MS, TIMER_TOLERANCE_MS } from "../limits.ts";
import { afterDelay, type Period, wasSilenced } from "./past-muting.ts";

/** When an alert has fired in data time, and for how long the server has seen it fire. */
export interface Durations {
  readonly period: Period;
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

type Timed = Pick<RaisedEvent, "dataTime" | "raisedAt" | "time" | "windowEndMs">;

const NONE: readonly LateFiring[] = [];

/** True if a receiver with this delay would have got the alert, had its data been punctual. */
export function wasDue(
  context: DeliveryContext,
  event: RaisedEvent,
  durations: Durations,
  delayMs: number,
  route: Route | undefined,
): boolean {
  return (
    outlasts(durations, delayMs) &&
    !wasSilenced(context, event, route, afterDelay(durations.period, delayMs))
  );
}

export const lengthOf = ({ fromMs, toMs }: Period): number => toMs - fromMs;

/** An alert on a window's points has their time, but could not fire before the window's end. */
const firedMs = (event: Timed): number => event.windowEndMs ?? dataTimeOf(event).ms;

function outlasts({ period, seenMs }: Durations, delayMs: number): boolean {
  const lastedMs = lengthOf(period);
  const lagMs = lastedMs - seenMs;
  if (lastedMs < delayMs || lagMs <= TIMER_TOLERANCE_MS) return false;
  // A group that is already running waits for its interval instead.
  return seenMs <= delayMs + TIMER_TOLERANCE_MS || lagMs > BACKLOG_LAG_MS;
}

/** Returns the late firing of an event whose end this member knows only from the topic's state. */
export function lateUntil(
  event: RaisedEvent,
  end: EventState,
  nowMs: number,
): readonly LateFiring[] {
  if (!event.isOverdue || event.caughtUpFor !== undefined || !event.recoverable) return NONE;
  const firing = firingOf({ event, receivedMs: nowMs, earlier: undefined }, end, nowMs);
  return firing === undefined ? NONE : [firing];
}

function firingOf(start: Start, end: Timed, nowMs: number): LateFiring | undefined {
  const endMs = Math.min(nowMs, firedMs(end));
  const since = ({ event, receivedMs }: Start): Durations => ({
    period: { fromMs: firedMs(event), toMs: endMs },
    // A member that was suspended gets the punctual events of the others all at once.
    seenMs:
      event.raisedAt !== undefined && end.raisedAt !== undefined
        ? (end.raisedAt - event.raisedAt) / STAMPS_PER_MS
        : nowMs - receivedMs,
  });
  const { earlier = start, event, receivedMs } = start;
  const whole = since(earlier);
  if (lengthOf(whole.period) - whole.seenMs <= TIMER_TOLERANCE_MS) return undefined;
  return { event, receivedMs, own: since(start), whole };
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
    return ended.flatMap((start) => firingOf(start, event, nowMs) ?? []);
  }

  /** The recovery of an alert does not always pass through this member. */
  #forgetBefore(ms: number): void {
    for (const [key, { atMs }] of this.#starts) {
      if (atMs >= ms) return;
      this.#starts.delete(key);
    }
  }
}
