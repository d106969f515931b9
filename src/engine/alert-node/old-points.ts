/**
 * An old point does not at once lower a level that a newer point of its series has set, because it
 * may be a delayed copy of a write, or a backfill. It is held instead.
 *
 * If no newer point arrives, the sender's clock was set back. Its next old point then counts, or
 * the held one if the sender reports only changes.
 */

import { type Level, OK } from "#alert/level.ts";
import type { Point } from "#model/point.ts";
import { ORDERED_SERIES_MAX } from "../limits.ts";
import type { NodeContext } from "../node.ts";
import { detached } from "../points/series-lines.ts";
import { timeOf } from "../replication/input-log.ts";
import { seriesIdOf } from "../replication/series-tallies.ts";
import type { SnapshotReader, SnapshotWriter } from "../snapshots/snapshot.ts";
import { holdMsOf, isBeyond } from "../time/timeline.ts";
import type { AlertGroup } from "./alert-history.ts";
import type { Reading } from "./data-levels.ts";
import { ancestorsOf } from "./stateful-ancestors.ts";
import type { WarmUp } from "./warm-up.ts";

interface SeriesOrder {
  newestMs: number;
  /** The longest interval of a written series, which itself forgets it at a restart. Otherwise 0. */
  intervalMs: number;
  /** When the first old point since the newest one arrived, in monotonic ms. */
  oldSinceMs: number | undefined;
}

interface Held {
  readonly reading: Reading;
  readonly holdMs: number;
  /** In monotonic ms. */
  readonly dueMs: number;
}

/** The order of the points of a group that fires or is pending. */
export class PointOrder {
  /** By series ID. */
  readonly series = new Map<number, SeriesOrder>();
  held: Held | undefined = undefined;
  hasTimer = false;
}

/** Processes an old reading. If it lowers the level, its event gets the time `eventMs`. */
type Release = (known: AlertGroup, reading: Reading, eventMs: number) => void;

export class OldPoints {
  readonly #context: NodeContext;
  readonly #warmUp: WarmUp | undefined;
  readonly #release: Release;
  readonly #followsWindow: boolean;

  private constructor(context: NodeContext, warmUp: WarmUp | undefined, release: Release) {
    this.#context = context;
    this.#warmUp = warmUp;
    this.#release = release;
    this.#followsWindow = ancestorsOf(context.definition).some(
      ({ type }) => type.method === "window",
    );
  }

  /** Returns `undefined` for batch rules, and for replays, tests and backtests. */
  static of(
    context: NodeContext,
    warmUp: WarmUp | undefined,
    release: Release,
  ): OldPoints | undefined {
    const { services, task, taskMaster } = context;
    const isLive = task.type === "stream" && taskMaster === "main" && !services.isOffline;
    return isLive ? new OldPoints(context, warmUp, release) : undefined;
  }

  /** Call it for each result. Keeps the level while a window above the node contains old points. */
  followWindow(known: AlertGroup): void {
    if (known.evaluated !== OK && this.#context.closingWindow.hasOldPoints)
      this.#warmUp?.beginAfterOldPoint(known);
  }

  /** Records a reading. Returns true if this class holds it, or has released it already. */
  takes(known: AlertGroup, reading: Reading): boolean {
    if (known.evaluated === OK) {
      known.order = undefined;
      if (reading.level === OK) return false;
    }
    known.order ??= new PointOrder();
    const { order } = known;
    order.held = undefined;
    this.followWindow(known);
    const { closingWindow, services } = this.#context;
    // A selector can give a window's result the time of any of its points.
    const ms = (this.#followsWindow ? closingWindow.pointMs : undefined) ?? timeOf(reading.point);
    const newer = this.#recordOrder(order, reading.point, ms);
    if (newer === undefined) return false;
    newer.oldSinceMs ??= services.clock.monoMs();
    const holdMs = holdMsOf(
      newer.intervalMs || reading.point.series.intervalMs,
      newer.newestMs - ms,
    );
    if (services.clock.monoMs() - newer.oldSinceMs >= holdMs) {
      this.#trust(known, order, reading);
      return true;
    }
    if (reading.level >= known.evaluated) return false;
    const point = detached(this.#context.whole(reading.point));
    this.#hold(known, order, { ...reading, point }, holdMs);
    // The nodes above have counted the point, and may have restarted a duration.
    this.#warmUp?.beginAfterOldPoint(known);
    return true;
  }

  /** Returns the order of the point's series, if the point is old. */
  #recordOrder(order: PointOrder, { series, timeMs }: Point, ms: number): SeriesOrder | undefined {
    // The fork does not see the series that nodes create.
    if (series.home === undefined) series.recordTime(timeMs);
    const id = seriesIdOf(series);
    const intervalMs = series.home === undefined ? 0 : series.intervalMs;
    const own = order.series.get(id);
    if (own !== undefined && ms < own.newestMs) return own;
    if (own !== undefined) own.oldSinceMs = undefined;
    if (isBeyond(ms, this.#context.services.clock.now().ms)) return undefined;
    if (own !== undefined) {
      own.newestMs = ms;
      own.intervalMs = Math.max(own.intervalMs, intervalMs);
    } else if (order.series.size < ORDERED_SERIES_MAX)
      order.series.set(id, { newestMs: ms, intervalMs, oldSinceMs: undefined });
    return undefined;
  }

  /** Continues the series from an old point. */
  #trust(known: AlertGroup, order: PointOrder, reading: Reading): void {
    const id = seriesIdOf(reading.point.series);
    // All members give the event this time, and none mistakes it for an event that it has sent.
    const eventMs = Math.floor(order.series.get(id)?.newestMs ?? known.lastMs) + 1;
    order.series.delete(id);
    this.#warmUp?.trustOldPoints(known);
    this.#release(known, reading, eventMs);
  }

  #hold(known: AlertGroup, order: PointOrder, reading: Reading, holdMs: number): void {
    order.held = { reading, holdMs, dueMs: this.#context.services.clock.monoMs() + holdMs };
    if (order.hasTimer) return;
    this.#context.saveSoon();
    this.#wait(known, order, holdMs);
  }

  #wait(known: AlertGroup, order: PointOrder, delayMs: number): void {
    order.hasTimer = true;
    const context = this.#context;
    context.after(delayMs, () => context.afterBacklog(() => this.#endWait(known, order)));
  }

  #endWait(known: AlertGroup, order: PointOrder): void {
    const { held } = order;
    order.hasTimer = false;
    if (held === undefined || known.order !== order) return;
    const { kafka, services } = this.#context;
    const { dueMs, holdMs, reading } = held;
    // Newer points may be waiting at their agent, in Kafka, or above the node.
    const isWaiting = this.#context.watermarkMs(known.group) < services.clock.now().ms - holdMs;
    const leftMs = isWaiting ? holdMs : dueMs - services.clock.monoMs();
    if (leftMs > 0) {
      this.#wait(known, order, leftMs);
      return;
    }
    order.held = undefined;
    const release = (): void => this.#trust(known, order, reading);
    if (kafka === undefined) release();
    else kafka.within(known.group.part, release);
  }

  /** Returns a row for each group that fires or is pending. Its values are strings, like those of `WarmUp`. */
  save(groups: Iterable<AlertGroup>, out: SnapshotWriter): readonly (readonly string[])[] {
    const nowMs = this.#context.services.clock.monoMs();
    const rows: string[][] = [];
    for (const { evaluated, group, order } of groups) {
      if (order === undefined || evaluated === OK) continue;
      const times = [...order.series].map(([id, { newestMs, intervalMs, oldSinceMs }]) =>
        [id, newestMs, intervalMs].concat(
          oldSinceMs === undefined ? [] : Math.round(nowMs - oldSinceMs),
        ),
      );
      const row = [String(out.group(group)), JSON.stringify(times)];
      if (order.held !== undefined) {
        const { holdMs, reading } = order.held;
        const point = JSON.stringify(out.point(reading.point));
        row.push(point, String(reading.level), String(holdMs), reading.missing ?? "");
      }
      rows.push(row);
    }
    return rows;
  }

  /** Takes a row of `save` without its group. Downtime does not count toward a wait. */
  load(known: AlertGroup, row: readonly string[], from: SnapshotReader): void {
    const [times = "[]", point, level, holdMs, missing] = row;
    const order = new PointOrder();
    known.order = order;
    const nowMs = this.#context.services.clock.monoMs();
    const saved: [number, number, number, number?][] = JSON.parse(times);
    for (const [id, newestMs, intervalMs, waitedMs] of saved) {
      const oldSinceMs = waitedMs === undefined ? undefined : nowMs - waitedMs;
      order.series.set(id, { newestMs, intervalMs, oldSinceMs });
    }
    if (point === undefined) return;
    const reading = {
      level: Number(level) as Level,
      point: from.point(JSON.parse(point)),
      missing: missing || undefined,
    };
    this.#hold(known, order, reading, Number(holdMs));
  }
}
