/**
 * Keeps an alert firing while the nodes above it rebuild their state, after an edit or after its
 * data has come here without that state, with a gap or with old points. A partial window or a duration
 * that has just restarted says nothing about whether the alert is resolved.
 */

import { dataTimeOf, type EventState } from "#alert/events/event.ts";
import { type Level, OK } from "#alert/level.ts";
import type { Point } from "#model/point.ts";
import type { Span } from "#tick/node-traits.ts";
import { OLD_POINT_HOLD_MS, WINDOW_DOUBT_MS_MAX } from "../limits.ts";
import type { NodeContext } from "../node.ts";
import type { SnapshotReader, SnapshotWriter } from "../snapshots/snapshot.ts";
import type { Period } from "../status/inexact-results.ts";
import { isBeyond } from "../time/timeline.ts";
import type { AlertGroup } from "./alert-history.ts";
import { DurationBounds } from "./duration-bounds.ts";
import type { LevelEvaluator } from "./level-evaluator.ts";
import { type Refill, StatefulAncestors } from "./stateful-ancestors.ts";

/** What remains of a `Refill`: first the time, then the results, and then the fields. */
interface Progress {
  periodMs: number;
  /** The data time from which `periodMs` counts. */
  sinceMs: number | undefined;
  results: number;
  fields: readonly string[];
  /** The last point, if its level was overruled and no other point may follow. */
  overruled: Point | undefined;
  /** True once the results have had a lower level than the alert. */
  hasDropped?: boolean;
  /** The data time at which the doubt ends at the latest. Set if a gap is its only cause. */
  limitMs?: number;
  /** The latest time at which a gap can have ended. Unset once a result has followed it. */
  gapEndMs?: number | undefined;
  /** When an old point first caused the doubt, in monotonic ms. */
  oldSinceMs?: number;
}

/** A group without a point for this long has stopped, and its restarted duration does not matter. */
const STOPPED_AFTER_MS = 15 * 60_000;

export class WarmUp {
  readonly #ancestors: StatefulAncestors;
  readonly #bounds: DurationBounds;
  readonly #evaluator: LevelEvaluator;
  readonly #context: NodeContext;
  /** How long results stay unreliable after `DurationBounds.isInDoubt`. */
  readonly #afterDoubt: Span;
  readonly #groups = new Map<AlertGroup, Progress>();

  private constructor(
    ancestors: StatefulAncestors,
    context: NodeContext,
    evaluator: LevelEvaluator,
  ) {
    this.#ancestors = ancestors;
    this.#bounds = new DurationBounds(context);
    this.#context = context;
    const { periodMs, results } = ancestors.afterDurations;
    // An aggregate of a stream gives a timestamp's result only when the next one arrives.
    this.#afterDoubt = { periodMs, results: results + Number(this.#bounds.hasOpaqueNode) };
    this.#evaluator = evaluator;
  }

  /** Returns `undefined` if no node above has state to rebuild. */
  static of(context: NodeContext, evaluator: LevelEvaluator): WarmUp | undefined {
    const ancestors = StatefulAncestors.of(context.definition);
    return ancestors && new WarmUp(ancestors, context, evaluator);
  }

  /** True if the alert node must call `skip` for the results that do not reach it. */
  get countsSkipped(): boolean {
    return this.#ancestors.dropsResults;
  }

  /** `emptied` has the names of the nodes that lack the group's state. The default is all. */
  begin(known: AlertGroup, emptied?: ReadonlySet<string>): void {
    const refill = this.#ancestors.refill(emptied);
    if (refill !== undefined) this.#begin(known, refill);
  }

  /** Keeps the alert's level until the gap has left the nodes above, or for five minutes. */
  beginAfterGap(known: AlertGroup, gap: Period): void {
    const whole = this.#ancestors.afterGap();
    if (whole === undefined) return;
    const refill = { ...whole, periodMs: Math.min(whole.periodMs, WINDOW_DOUBT_MS_MAX) };
    const earlier = this.#groups.get(known);
    const { fromMs, toMs } = earlier === undefined ? gap : mergeGap(earlier, gap);
    if (earlier !== undefined) extend(earlier, refill, fromMs);
    const progress = this.#begin(known, refill);
    // The first result can be that of a window which was open when the gap began.
    progress.sinceMs = fromMs;
    progress.periodMs += toMs - fromMs;
    progress.gapEndMs = toMs;
    if (earlier === undefined || earlier.limitMs !== undefined)
      progress.limitMs = toMs + WINDOW_DOUBT_MS_MAX;
  }

  /**
   * Keeps the alert's level until an old point has left the nodes above. Further old points extend
   * that only for a minute, or a sender that keeps repeating its points would never recover.
   */
  beginAfterOldPoint(known: AlertGroup): void {
    const nowMs = this.#context.services.clock.monoMs();
    const oldSinceMs = this.#groups.get(known)?.oldSinceMs ?? nowMs;
    if (nowMs - oldSinceMs >= OLD_POINT_HOLD_MS) return;
    const refill = this.#ancestors.afterOldPoint();
    if (refill !== undefined) this.#begin(known, refill).oldSinceMs = oldSinceMs;
  }

  /** Call it when old points have turned out to describe the present. */
  trustOldPoints(known: AlertGroup): void {
    if (this.#groups.get(known)?.oldSinceMs !== undefined) this.forget(known);
  }

  #begin(known: AlertGroup, refill: Refill): Progress {
    const earlier: Refill = this.#groups.get(known) ?? refill;
    const progress: Progress = {
      periodMs: Math.max(earlier.periodMs, refill.periodMs),
      sinceMs: undefined,
      results: Math.max(earlier.results, refill.results),
      fields: [...new Set([...earlier.fields, ...refill.fields])],
      overruled: this.#groups.get(known)?.overruled,
    };
    this.#groups.set(known, progress);
    // The doubt may be over before the first result.
    if (this.#bounds.canDoubt && refill.fields.length > 0) extend(progress, this.#afterDoubt);
    return progress;
  }

  /**
   * Call it when a group takes over a state at the data time `atMs`. If the state is older, its data
   * may have gone to another partition. Kafka repeats some of that data, but maybe not all of it.
   */
  beginIfMoved(known: AlertGroup, state: EventState, atMs: number): void {
    if (state.level === OK) return;
    const { services, task } = this.#context;
    const mayHaveMoved = services.partitionedBy?.() !== undefined && dataTimeOf(state).ms < atMs;
    if (mayHaveMoved || services.isDivided?.(task) === true) this.begin(known);
  }

  /** Returns the level that counts instead of `evaluated`, which is the level of `point`. */
  levelOf(known: AlertGroup, evaluated: Level, point: Point, timeMs: number): Level {
    const progress = this.#progressAt(known, timeMs);
    if (progress === undefined) return evaluated;
    const current = known.evaluated;
    progress.overruled = undefined;
    // The restarted durations have grown long enough to give the alert's level again.
    if (evaluated >= current && progress.hasDropped && this.#bounds.canDoubt) progress.fields = [];
    const isFilling = current !== OK && this.#isUnreliable(known, progress, timeMs);
    if (evaluated < current) {
      progress.hasDropped = true;
      const held = isFilling ? current : this.#possibleLevel(known, progress, point);
      if (held > evaluated) {
        if (this.#ancestors.dropsRepeats) progress.overruled = point;
        return held;
      }
    }
    if (!isFilling) this.forget(known);
    return evaluated;
  }

  /** Counts a result that was dropped. Returns the overruled point once reliable data repeats it. */
  skip(known: AlertGroup, timeMs: number): Point | undefined {
    const last = this.#groups.get(known)?.overruled;
    const progress = this.#progressAt(known, timeMs);
    if (progress === undefined) return last;
    if (this.#isUnreliable(known, progress, timeMs)) return undefined;
    const { overruled } = progress;
    if (overruled === undefined) return undefined;
    const isHeld = this.#possibleLevel(known, progress, overruled) === known.evaluated;
    return isHeld ? undefined : overruled;
  }

  #progressAt(known: AlertGroup, timeMs: number): Progress | undefined {
    const progress = this.#groups.get(known);
    if (progress?.gapEndMs !== undefined)
      endGap(progress, timeMs, this.#context.closingWindow.pointMs);
    if (progress?.limitMs === undefined || timeMs < progress.limitMs) return progress;
    this.forget(known);
    return undefined;
  }

  /** Counts a result, and returns true if its level says nothing. */
  #isUnreliable({ group }: AlertGroup, progress: Progress, timeMs: number): boolean {
    const isFilling = isPartial(progress, timeMs);
    const sinceMs = timeMs - this.#afterDoubt.periodMs - STOPPED_AFTER_MS;
    if (!this.#bounds.isInDoubt(group, progress.fields, sinceMs)) return isFilling;
    extend(progress, this.#afterDoubt, timeMs);
    return true;
  }

  /** Returns the highest level, up to the current one, that the true durations and counts allow. */
  #possibleLevel(known: AlertGroup, progress: Progress, actual: Point): Level {
    const { evaluated: current, group } = known;
    const { longest, range, running } = this.#bounds.assume(group, actual, progress.fields);
    progress.fields = running;
    if (running.length === 0) return OK;
    const open = this.#evaluator.highestOpen(current, (condition) => range.isUnknown(condition));
    return Math.min(current, Math.max(open, this.#evaluator.levelOf(longest, current))) as Level;
  }

  forget(known: AlertGroup): void {
    this.#groups.delete(known);
  }

  /** The values are strings, as in all lists beside this one in the snapshot format. */
  save(out: SnapshotWriter): readonly (readonly string[])[] {
    return [...this.#groups].map(([{ group }, progress]) => {
      const { fields, overruled, periodMs, results, sinceMs = "" } = progress;
      const point = overruled ? JSON.stringify(out.point(overruled)) : "";
      return [out.group(group), periodMs, sinceMs, results, point, ...fields].map(String);
    });
  }

  /** Takes a row of `save` without its group. */
  load(known: AlertGroup, row: readonly string[], from: SnapshotReader): void {
    const [periodMs, sinceMs, results, point, ...fields] = row;
    this.#groups.set(known, {
      periodMs: Number(periodMs),
      sinceMs: sinceMs ? Number(sinceMs) : undefined,
      results: Number(results),
      fields,
      overruled: point ? from.point(JSON.parse(point)) : undefined,
    });
  }
}

/** Makes the results unreliable for at least `span`, from the next one on. */
function extend(progress: Progress, span: Span, timeMs = 0): void {
  const leftMs = progress.periodMs - (timeMs - (progress.sinceMs ?? timeMs));
  progress.periodMs = Math.max(leftMs, span.periodMs);
  progress.sinceMs = undefined;
  progress.results = Math.max(progress.results, span.results);
}

/** Takes out a gap that no result has followed yet, so that two causes of one gap do not add up. */
function mergeGap(progress: Progress, gap: Period): Period {
  const { gapEndMs, sinceMs } = progress;
  if (gapEndMs === undefined || sinceMs === undefined) return gap;
  progress.periodMs -= gapEndMs - sinceMs;
  progress.sinceMs = undefined;
  return { fromMs: Math.min(sinceMs, gap.fromMs), toMs: Math.max(gapEndMs, gap.toMs) };
}

/** A gap has ended by the point that causes the next result, which is early if its sender has a backlog. */
function endGap(progress: Progress, timeMs: number, pointMs = timeMs): void {
  const { gapEndMs = pointMs, periodMs, sinceMs = timeMs } = progress;
  progress.periodMs = sinceMs + periodMs - Math.max(0, gapEndMs - pointMs) - timeMs;
  progress.sinceMs = timeMs;
  progress.gapEndMs = undefined;
}

/** Counts a result, and returns true if it may come from a window that was not full. */
function isPartial(progress: Progress, timeMs: number): boolean {
  if (progress.sinceMs === undefined || isBeyond(progress.sinceMs, timeMs))
    progress.sinceMs = timeMs;
  if (timeMs - progress.sinceMs < progress.periodMs) return true;
  if (!(progress.results > 0)) return false;
  progress.results--;
  return true;
}
