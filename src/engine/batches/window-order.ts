/**
 * Decides what a window does with each class of point (time/series-mark.ts).
 *
 * An old point takes its place by time, or is set aside if the window has passed it. The series' next
 * current point discards what was set aside, and a clock step starts the window again from it. Points
 * that fill a gap in the window's input are kept instead, and get windows of their own.
 */

import { compareTime } from "#lib/time.ts";
import type { Group } from "#model/group.ts";
import type { Point } from "#model/point.ts";
import type { GroupState } from "../groups/group-state.ts";
import { ASIDE_POINTS_MAX, OLD_POINT_HOLD_MS, OLD_POINTS_LOG_MS } from "../limits.ts";
import type { NodeContext } from "../node.ts";
import { detached } from "../points/series-lines.ts";
import { seriesIdOf } from "../replication/series-tallies.ts";
import { savedNumber, savedTuple } from "../snapshots/snapshot.ts";
import { GroupMarks } from "../time/series-marks.ts";

export interface OrderedWindow {
  /** Adds a point, and emits the window if it is due. An old point takes its place by time. */
  add(group: Group, point: Point, isOld: boolean): void;
  /** True if no window that is still to be emitted includes the point, even `graceMs` before its start. */
  hasPassed(group: Group, point: Point, graceMs: number): boolean;
  /** The period of a tumbling window. It also takes the points that have just missed the one before. */
  readonly graceMs?: number;
  /** Discards the group's window. The next one is full, and does not begin before `first`. */
  restart?(group: Group, first: Point): void;
  /** Emits the full windows of these sorted points that end by `untilMs`, apart from the group's own. */
  emitApart?(group: Group, points: readonly Point[], untilMs: number): void;
}

class Aside {
  points: Point[] = [];
  /** When the last point was set aside, in monotonic ms. */
  lastMs = 0;
  /** The last period for which the window had no input. */
  gapFromMs = 0;
  gapToMs = 0;

  isInGap({ timeMs }: Point): boolean {
    return this.gapFromMs <= timeMs && timeMs < this.gapToMs;
  }
}

export class WindowOrder {
  readonly #window: OrderedWindow;
  readonly #context: NodeContext;
  readonly #marks: GroupMarks;
  readonly #aside: GroupState<Aside>;
  #loggedMs = Number.NEGATIVE_INFINITY;

  private constructor(window: OrderedWindow, context: NodeContext, marks: GroupMarks) {
    this.#window = window;
    this.#context = context;
    this.#marks = marks;
    this.#aside = context.groupState({
      isDisposable: true,
      release: ({ points }) => context.buffered.release(points.length),
      save: ({ gapFromMs, gapToMs, points }, out) => [
        gapFromMs,
        gapToMs,
        points.map((one) => out.point(one)),
      ],
      load: (saved, _group, from) => {
        const [gapFromMs, gapToMs, points] = savedTuple(saved, 3);
        const aside = new Aside();
        aside.lastMs = marks.now.monoMs;
        aside.gapFromMs = savedNumber(gapFromMs);
        aside.gapToMs = savedNumber(gapToMs);
        from.points(points, (point) => this.#keep(aside, point));
        return aside;
      },
    });
  }

  /** See `GroupMarks.of`. */
  static of(window: OrderedWindow, context: NodeContext): WindowOrder | undefined {
    const marks = GroupMarks.of(context);
    return marks && new WindowOrder(window, context, marks);
  }

  point(group: Group, point: Point): void {
    const window = this.#window;
    const marks = this.#marks.get(group);
    const mark = marks.of(point.series, point.timeMs);
    if (mark === undefined) {
      window.add(group, point, false);
      return;
    }
    const { newestMs, oldSinceMs } = mark;
    const kind = mark.record(point.timeMs, this.#marks.now);
    if (kind === "old" && this.#hasPassed(group, point)) {
      this.#setAside(group, point);
      return;
    }
    if (kind === "clock step") this.#stepBack(group, point, !marks.havePassed(newestMs));
    else if (kind !== "old" && this.#aside.size > 0) {
      if (oldSinceMs === undefined) this.#fillGap(group, mark.intervalMs);
      else this.#discard(group);
    }
    window.add(group, point, kind === "old");
  }

  /** Call it when a point has skipped more than a whole window. */
  recordGap(group: Group, fromMs: number, toMs: number): void {
    const aside = this.#aside.get(group) ?? this.#aside.set(group, new Aside());
    aside.gapFromMs = fromMs;
    aside.gapToMs = toMs;
  }

  delete(group: Group): void {
    this.#marks.delete(group);
    this.#aside.discard(group);
  }

  #hasPassed(group: Group, point: Point): boolean {
    const graceMs = this.#aside.get(group)?.isInGap(point) ? 0 : (this.#window.graceMs ?? 0);
    return this.#window.hasPassed(group, point, graceMs);
  }

  #setAside(group: Group, point: Point): void {
    const aside = this.#aside.get(group) ?? this.#aside.set(group, new Aside());
    // A hole would give a false count or sum, so the earliest points go.
    if (aside.points.length >= ASIDE_POINTS_MAX)
      this.#context.buffered.release(aside.points.splice(0, ASIDE_POINTS_MAX / 2).length);
    this.#keep(aside, detached(point));
    aside.lastMs = this.#marks.now.monoMs;
  }

  #keep(aside: Aside, point: Point): void {
    aside.points.push(point);
    this.#context.buffered.add(1);
  }

  /** Removes the points that were set aside, and returns them oldest first. */
  #take(aside: Aside | undefined): readonly Point[] {
    const points = aside?.points.splice(0) ?? [];
    this.#context.buffered.release(points.length);
    return points.sort((a, b) => compareTime(a.timeMs, a.timeNs, b.timeMs, b.timeNs));
  }

  /** If other series have gone on, the point's series counts as a slower one of the group. */
  #stepBack(group: Group, point: Point, isWholeGroup: boolean): void {
    const window = this.#window;
    const restarts = isWholeGroup && this.#hasPassed(group, point);
    const id = seriesIdOf(point.series);
    const points = this.#take(this.#aside.get(group)).filter(
      ({ series, timeMs }) => timeMs <= point.timeMs && (restarts || seriesIdOf(series) === id),
    );
    if (restarts) window.restart?.(group, points[0] ?? point);
    for (const one of points) window.add(group, one, false);
  }

  #discard(group: Group): void {
    const aside = this.#aside.get(group);
    if (aside === undefined) return;
    const { points } = aside;
    // A join would take a window of the past for one that its other inputs lack.
    aside.points = this.#context.out.feedsMerge ? [] : points.filter((one) => aside.isInGap(one));
    const count = points.length - aside.points.length;
    this.#context.buffered.release(count);
    const { monoMs } = this.#marks.now;
    if (count === 0 || monoMs - this.#loggedMs < OLD_POINTS_LOG_MS) return;
    this.#loggedMs = monoMs;
    this.#context.log("info", "a window has skipped old points", {
      group: group.id,
      points: count,
    });
  }

  /** A backlog can come in many writes, so this waits until no more of it arrives. */
  #fillGap(group: Group, intervalMs: number): void {
    const aside = this.#aside.get(group);
    if (!aside?.points.length || this.#marks.now.monoMs - aside.lastMs < OLD_POINT_HOLD_MS) return;
    this.#discard(group);
    const points = this.#take(aside);
    const last = points.at(-1);
    if (last !== undefined) this.#window.emitApart?.(group, points, last.timeMs + intervalMs);
  }
}
