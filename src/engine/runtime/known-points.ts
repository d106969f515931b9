/**
 * Recognizes the copies in a write: the points that the same sender has written before, as a poller
 * with overlapping ranges does, or InfluxDB when it forwards retries.
 *
 * It keeps a fingerprint of each recent point, and reads them only for a series that steps back. A
 * point that merely repeats the newest timestamp may be a second event, so it is no copy.
 */

import type { Clock } from "#lib/clock.ts";
import { hash52 } from "#lib/hash.ts";
import type { Point } from "#model/point.ts";
import type { Series } from "#model/series.ts";
import { KNOWN_POINTS_MAX, KNOWN_SERIES_POINTS_MAX } from "../limits.ts";
import { type Now, SeriesMark } from "../time/series-mark.ts";
import { ServerNow } from "../time/series-marks.ts";

/** The value of `Series.mark`. It is not saved, and neither are the fingerprints. */
class WrittenSeries extends SeriesMark {
  /** The position of the series' last entry. */
  position = Number.NEGATIVE_INFINITY;
  /** True once a write has had the same point twice. Equal points are then events, and not copies. */
  hasEqualEvents = false;
}

/**
 * An entry has the fingerprint, the distance to its series' previous entry, and how far the point has
 * moved the newest timestamp, in ms.
 */
const [PRINT, DISTANCE, STEP, STRIDE] = [0, 1, 2, 3];
const INT32_MAX = 2 ** 31 - 1;

/** For each copy of a write, by its index: the position at which the point was last written. */
export type Copies = ReadonlyMap<number, number>;

export class KnownPoints {
  /** The number of points so far, which is the position of the next one. */
  end = 0;
  readonly #now: Now;
  /** A ring buffer, which grows until it first wraps around. */
  #entries = new Int32Array(STRIDE * 1_024);

  constructor(clock: Clock) {
    this.#now = new ServerNow(clock);
  }

  /** Follows only the timestamps, for a source whose points are never copies. */
  recordTimes(points: readonly Point[]): void {
    for (const { series, timeMs } of points) writtenOf(series).record(timeMs, this.#now);
  }

  /** Records the points of a write, and returns its copies if it has any. */
  record(points: readonly Point[], sender = ""): Copies | undefined {
    const [start, seed] = [this.end, hash52(sender) | 0];
    this.#reserve(points.length);
    const entries = this.#entries;
    let earlier: Map<WrittenSeries, ReadonlyMap<number, number>> | undefined;
    let copies: Map<number, number> | undefined;
    for (let i = 0; i < points.length; i++) {
      const point = points[i] as Point;
      const written = writtenOf(point.series);
      const { newestMs, position } = written;
      const print = fingerprintOf(point, seed);
      if (position >= start && point.values.length > 0 && entries[offsetOf(position)] === print)
        written.hasEqualEvents = true;
      const kind = written.record(point.timeMs, this.#now);
      if (kind === "old" && !written.hasEqualEvents && !earlier?.has(written)) {
        earlier ??= new Map();
        earlier.set(written, this.#printsSince(written, point.timeMs));
      }
      const original = written.hasEqualEvents ? undefined : earlier?.get(written)?.get(print);
      if (original !== undefined) {
        copies ??= new Map();
        copies.set(i, original);
      }
      const at = offsetOf(this.end);
      entries[at + PRINT] = print;
      // Timestamps recur after a clock step, so the series' earlier points are forgotten.
      entries[at + DISTANCE] =
        kind === "clock step" ? INT32_MAX : Math.min(this.end - position, INT32_MAX);
      entries[at + STEP] = Math.min(written.newestMs - newestMs, INT32_MAX);
      written.position = this.end++;
    }
    return copies;
  }

  /** Returns the last position of each fingerprint that a point from `fromMs` on can have. */
  #printsSince({ newestMs, position }: WrittenSeries, fromMs: number): ReadonlyMap<number, number> {
    const prints = new Map<number, number>();
    const oldest = Math.max(0, this.end - KNOWN_POINTS_MAX);
    let [at, ms] = [position, newestMs];
    for (let left = KNOWN_SERIES_POINTS_MAX; left > 0 && at >= oldest && ms >= fromMs; left--) {
      const offset = offsetOf(at);
      prints.getOrInsert(this.#entries[offset + PRINT] as number, at);
      ms -= this.#entries[offset + STEP] as number;
      at -= this.#entries[offset + DISTANCE] as number;
    }
    return prints;
  }

  #reserve(count: number): void {
    const old = this.#entries;
    if (Math.min(this.end + count, KNOWN_POINTS_MAX) * STRIDE <= old.length) return;
    this.#entries = new Int32Array(STRIDE * Math.min(4 * (this.end + count), KNOWN_POINTS_MAX));
    this.#entries.set(old);
  }
}

const offsetOf = (position: number): number => STRIDE * (position & (KNOWN_POINTS_MAX - 1));

function writtenOf(series: Series): WrittenSeries {
  series.mark ??= new WrittenSeries();
  return series.mark as WrittenSeries;
}

function fingerprintOf({ shape, timeMs, timeNs, values }: Point, seed: number): number {
  let print = mix(seed ^ shape.hash ^ timeNs, timeMs);
  for (let i = 0; i < values.length; i++) {
    const value = values[i];
    print = mix(print, typeof value === "number" ? value : hash52(String(value)));
  }
  return print;
}

const FLOAT = new Float64Array(1);
const HALVES = new Int32Array(FLOAT.buffer);

function mix(print: number, value: number): number {
  FLOAT[0] = value;
  const low = Math.imul(print ^ (HALVES[0] as number), 0x9e3779b1);
  const high = Math.imul(low ^ (low >>> 15) ^ (HALVES[1] as number), 0xc2b2ae35);
  return high ^ (high >>> 13);
}
