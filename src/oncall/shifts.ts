/** Lists shifts for display: who is on call for a rota, and from when to when. */

import { ONCALL_AHEAD_MAX_MS, ROTAS_AT_ONCE } from "#alert/limits.ts";
import type { Clock } from "#lib/clock.ts";
import { WEEK_MS } from "#lib/time-units.ts";
import { yieldToEventLoop } from "#lib/yield.ts";
import type { Span } from "./person.ts";
import { type CalendarRecords, type Duty, dutyAt } from "./schedule.ts";

/** A period with the same person on call. If `who` is undefined, `gap` has the reason. */
export interface Turn extends Span, Omit<Duty, "until" | "line"> {
  readonly who: string | undefined;
}

/**
 * True for hours that the rota excludes without an off-hours rota, and for times before it existed.
 */
export function isLeftOut(rota: string, turn: Turn): boolean {
  return turn.rota === rota && turn.turnOf === undefined;
}

/** Returns contiguous shifts that cover the span. The first and last are clipped to it. */
export function turnsBetween(
  records: CalendarRecords,
  rota: string,
  { from, until }: Span,
): readonly Turn[] {
  const turns: Turn[] = [];
  for (let at = from; at < until; ) {
    const turn = turnAt(records, rota, at);
    const before = turns.at(-1);
    if (before !== undefined && isSame(before, turn)) {
      turns[turns.length - 1] = { ...before, until: turn.until };
    } else turns.push(turn);
    at = turn.until;
  }
  const last = turns.at(-1);
  if (last !== undefined) turns[turns.length - 1] = { ...last, until: Math.min(last.until, until) };
  return turns;
}

/** One person's whole shift, which off-hours do not interrupt. */
export interface Stint extends Span {
  readonly who: string;
  /** The person whose shift it is in the regular rotation, if that is someone else. */
  readonly insteadOf?: string;
  /** ID of the swap that it begins with. */
  readonly swap?: string;
  /** True if the person covers without a swap, because the regular person is unavailable. */
  readonly isStandIn: boolean;
  /** The time since the person's previous shift, in ms. Infinity if it was more than a week ago. */
  readonly pauseMs: number;
}

/** Returns the rota's stints that start within the span. */
export function stintsFrom(
  records: CalendarRecords,
  rota: string,
  { from, until }: Span,
): readonly Stint[] {
  const stints: Stint[] = [];
  let before: string | undefined;
  const ends = new Map<string, number>();
  for (const turn of ownTurns(records, rota, from - WEEK_MS)) {
    if (turn.from >= until) break;
    const { who, turnOf, missing, swap } = turn;
    if (who !== undefined && who !== before && turn.from >= from) {
      stints.push({
        who,
        from: turn.from,
        until: endOfStint(records, rota, turn),
        ...(turnOf === undefined || turnOf === who ? {} : { insteadOf: turnOf }),
        ...(swap === undefined ? {} : { swap }),
        isStandIn: missing !== undefined,
        pauseMs: turn.from - (ends.get(who) ?? Number.NEGATIVE_INFINITY),
      });
    }
    before = who;
    if (who !== undefined) ends.set(who, turn.until);
  }
  return stints;
}

/** Returns Infinity if the same person stays on call for months. */
function endOfStint(records: CalendarRecords, rota: string, first: Turn): number {
  let { until } = first;
  for (const { from, who, ...turn } of ownTurns(records, rota, first.until)) {
    if (who !== first.who) return until;
    if (from > first.from + ONCALL_AHEAD_MAX_MS) break;
    until = turn.until;
  }
  return Number.POSITIVE_INFINITY;
}

/** Yields the shifts within the rota's own hours, in order. */
function* ownTurns(records: CalendarRecords, rota: string, from: number): Generator<Turn> {
  const last = from + 2 * ONCALL_AHEAD_MAX_MS;
  for (let at = from; at < last; ) {
    const turn = turnAt(records, rota, at);
    if (turn.rota === rota && turn.turnOf !== undefined) yield turn;
    at = turn.until;
  }
}

/** The current shift and the next one. */
export interface NowAndNext {
  readonly now: Turn;
  /** Absent if nothing changes for months. */
  readonly next?: Turn;
}

export function nowAndNext(records: CalendarRecords, rota: string, ms: number): NowAndNext {
  let now = turnAt(records, rota, ms);
  while (now.until < ms + ONCALL_AHEAD_MAX_MS) {
    const next = turnAt(records, rota, now.until);
    if (next.who !== now.who) return { now, next: endOf(records, rota, next) };
    now = { ...now, until: next.until };
  }
  return { now: { ...now, until: Number.POSITIVE_INFINITY } };
}

/**
 * Extends a shift for as long as the same person is on call, or to Infinity if that lasts for
 * months.
 */
function endOf(records: CalendarRecords, rota: string, turn: Turn): Turn {
  let { until } = turn;
  while (until < turn.from + ONCALL_AHEAD_MAX_MS) {
    const next = turnAt(records, rota, until);
    if (next.who !== turn.who) return { ...turn, until };
    until = next.until;
  }
  return { ...turn, until: Number.POSITIVE_INFINITY };
}

function turnAt(records: CalendarRecords, rota: string, from: number): Turn {
  const { line, ...duty } = dutyAt(records, rota, from);
  return { ...duty, from, who: line[0] };
}

function isSame(a: Turn, b: Turn): boolean {
  return (
    a.who === b.who &&
    a.rota === b.rota &&
    a.turnOf === b.turnOf &&
    a.swap === b.swap &&
    a.gap === b.gap &&
    a.missing?.who === b.missing?.who &&
    a.missing?.why === b.missing?.why
  );
}

/**
 * Iterates over rotas and yields to the event loop regularly, because computing many schedules
 * would delay alerts.
 */
export async function* unhurried<T>(rotas: readonly T[], clock: Clock): AsyncGenerator<T> {
  for (const [i, rota] of rotas.entries()) {
    if (i > 0 && i % ROTAS_AT_ONCE === 0) {
      await yieldToEventLoop(clock);
    }
    yield rota;
  }
}
