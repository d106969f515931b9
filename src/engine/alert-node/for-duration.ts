/**
 * `.for()` and `.keepFiringFor()`: a level counts when it was reached for some time, and stays for some time after it was left.
 *
 * Each level has times of its own: with `.for(5m)`, WARNING counts five minutes after it was reached, though the data has been
 * CRITICAL for the last two. Times are those of the data.
 */

import { type Level, OK } from "#alert/level.ts";
import type { DurationNs } from "#lib/int64.ts";
import { type Time, timeDifference } from "#lib/time.ts";

export interface HoldRule {
  /** The time for which a level must be reached before it counts. */
  readonly before: DurationNs;
  /** The time for which a level still counts after it was left. */
  readonly after: DurationNs;
}

const RAISED: readonly Exclude<Level, 0>[] = [1, 2, 3];

export class LevelHold {
  /** The level that the last data reached. */
  judged: Level;
  /** The level that counts. */
  level: Level;
  /** By level: since when it has been reached, while it does not count yet; … */
  readonly #reached: (Time | undefined)[] = [];
  /** … or since when it has been left, while it still counts. */
  readonly #left: (Time | undefined)[] = [];
  /** Since when any level has been reached: an alert lasts since then. */
  since: Time | undefined;

  /** `level` counts already. */
  constructor(level: Level) {
    this.judged = level;
    this.level = level;
  }

  /** Nothing is reached, and nothing counts. */
  get isIdle(): boolean {
    return this.level === OK && this.judged === OK;
  }

  /** Takes what the data of a time says; gives the level that counts then. */
  step(judged: Level, time: Time, { before, after }: HoldRule): Level {
    if (judged !== OK && this.isIdle) this.since = time;
    let { level } = this;
    for (const raised of RAISED) {
      const counts = raised <= this.level;
      const holds = raised <= judged;
      const waits = counts ? this.#left : this.#reached;
      const others = counts ? this.#reached : this.#left;
      others[raised] = undefined;
      if (counts === holds) {
        waits[raised] = undefined;
        continue;
      }
      const since = waits[raised] ?? time;
      waits[raised] = since;
      if (timeDifference(time.ms, time.ns, since.ms, since.ns) < (counts ? after : before))
        continue;
      waits[raised] = undefined;
      if (!counts) level = raised;
      else if (level >= raised) level = lower(raised);
    }
    this.judged = judged;
    this.level = level;
    return level;
  }

  /** Would a level still count if the data of this time reached none? */
  lasts(time: Time, { after }: HoldRule): boolean {
    return RAISED.some((raised) => {
      const left = this.#left[raised] ?? time;
      return raised <= this.level && timeDifference(time.ms, time.ns, left.ms, left.ns) < after;
    });
  }

  /** Plain numbers. */
  save(): readonly (number | null)[] {
    const times = [
      this.since,
      ...RAISED.flatMap((level) => [this.#reached[level], this.#left[level]]),
    ];
    return [
      this.judged,
      this.level,
      ...times.flatMap((time) => [time?.ms ?? null, time?.ns ?? null]),
    ];
  }

  /** Takes back what `save` gave. */
  load(saved: readonly (number | null)[]): void {
    const [judged, level, ...times] = saved;
    const timeAt = (place: number): Time | undefined => {
      const [ms, ns] = [times[2 * place], times[2 * place + 1]];
      return typeof ms === "number" && typeof ns === "number" ? { ms, ns } : undefined;
    };
    this.judged = levelOf(judged);
    this.level = levelOf(level);
    this.since = timeAt(0);
    for (const [i, raised] of RAISED.entries()) {
      this.#reached[raised] = timeAt(1 + 2 * i);
      this.#left[raised] = timeAt(2 + 2 * i);
    }
  }
}

function lower(level: Exclude<Level, 0>): Level {
  return level === 3 ? 2 : level === 2 ? 1 : OK;
}

function levelOf(saved: number | null | undefined): Level {
  return saved === 1 || saved === 2 || saved === 3 ? saved : OK;
}
