/** The way to read a sender's points in slices, so that a large body does not hold up its thread. */

import type { Time } from "#lib/time.ts";
import type { Point } from "../point.ts";
import type { Series } from "../series.ts";
import type { SeriesSpace } from "../series-table.ts";

/**
 * Returns the fields of a series that the caller wants: all (`true`), none (`false`: lines are only checked and counted), or
 * these (a point has those of them that its line has, maybe none). Called once per line, so it must be cheap, and should return
 * the same array while its answer is the same.
 */
export type Wants = (series: Series) => boolean | readonly string[];

/**
 * Among the names of wanted fields: `whole` will be asked for the others of some points. Only line protocol is read so; the
 * fields of other protocols come converted.
 */
export const OTHERS_LATER = "\0later";

export interface PointCursor {
  /** Wanted points so far, in order. */
  readonly points: readonly Point[];
  /** Good lines or points so far, also those that nobody wanted. */
  readonly lines: number;
  /** Bad ones so far. */
  readonly bad: number;
  /** Where the first of them is: a place in the body, or a number of a point. */
  readonly firstBad: number;
  /** One message for each of them, in order; when there are very many, the last one says how many more there are. */
  readonly errors: readonly string[];
  /** Lines that were no UTF-8 and were read as Windows-1252. */
  readonly recoded: number;
  /** Reads on until about so many more are read; true when all is done. Throws `Error` when nothing of it can be used. */
  next(linesMax: number): boolean;
  /** The point at this place of `points` with all fields of its line, where `OTHERS_LATER` was wanted. */
  whole?(index: number): Point;
}

/** The data that a cursor needs to make points. */
export interface PointReading {
  readonly space: SeriesSpace;
  readonly wants: Wants;
  readonly now: Time;
}
