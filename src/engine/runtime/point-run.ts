/** The points that are being pushed into the tasks, and whom to ask for fields that were left out when they were read. */

import type { PointCursor } from "#model/line-protocol/point-cursor.ts";
import type { Point } from "#model/point.ts";

export class PointRun {
  #cursor: PointCursor | undefined;
  #first = 0;

  /** Those of the cursor from this place on come next; without a cursor, points that have all their fields. */
  begin(cursor: PointCursor | undefined, first: number): void {
    this.#cursor = cursor?.whole === undefined ? undefined : cursor;
    this.#first = first;
  }

  /** The point with all fields of its line. */
  whole(point: Point): Point {
    const cursor = this.#cursor;
    if (cursor === undefined) return point;
    // One that goes alone has no seat; nor has one that a node made, which is not in the list.
    const index = this.#first + Math.max(0, point.runIndex);
    return cursor.points[index] === point ? (cursor.whole?.(index) ?? point) : point;
  }
}
