/**
 * Reverses each series that a write lists newest first.
 *
 * A window ends when a later point arrives, so the newest point would end it before the others are
 * in. A series in any other order stays as it is: its sender's clock may have been set back, and
 * then its last point is the most recent one.
 */

import { compareTime } from "#lib/time.ts";
import type { ParsedPoints } from "#model/line-protocol/point-cursor.ts";
import type { Point } from "#model/point.ts";
import { leavesPresent, type TimeServices } from "../time/timeline.ts";

/** Each series keeps its positions in the write, and points with one timestamp keep their order. */
export function oldestFirst(parsed: ParsedPoints, services: TimeServices): ParsedPoints {
  const { points } = parsed;
  if (!hasStepBack(points)) return parsed;
  const pointAt = (index: number): Point => points[index] as Point;
  const order = [...points.keys()];
  for (const positions of Map.groupBy(order, (index) => pointAt(index).series).values()) {
    if (!isNewestFirst(positions.map(pointAt), services)) continue;
    const sorted = positions.toSorted((a, b) => compare(pointAt(a), pointAt(b)));
    for (const [i, position] of positions.entries()) order[position] = sorted[i] as number;
  }
  return {
    points: order.map(pointAt),
    whole(position) {
      const index = order[position] as number;
      return parsed.whole?.(index) ?? pointAt(index);
    },
  };
}

/** Runs for every write, so it allocates nothing. */
function hasStepBack(points: readonly Point[]): boolean {
  for (let i = 0; i < points.length; i++) {
    const point = points[i] as Point;
    const { series } = point;
    // An index from an earlier write is not below `i`, or leads to another series.
    const previous = series.indexInWrite < i ? points[series.indexInWrite] : undefined;
    if (previous?.series === series && compare(previous, point) > 0) return true;
    series.indexInWrite = i;
  }
  return false;
}

/** A step from the future back to the present is the correction of a clock. */
function isNewestFirst(points: readonly Point[], services: TimeServices): boolean {
  const [first, last] = [points[0], points.at(-1)] as [Point, Point];
  if (leavesPresent(last.timeMs, first.timeMs, services)) return false;
  return points.every((point, i) => i === 0 || compare(points[i - 1] as Point, point) >= 0);
}

function compare(a: Point, b: Point): number {
  return compareTime(a.timeMs, a.timeNs, b.timeMs, b.timeNs);
}
