/**
 * `.limit()`: an answer that would raise more alerts than that raises none and resolves none.
 *
 * So batches wait until their answer is whole. Those of an answer that never was are let go by the next one.
 */

import type { Level } from "#alert/level.ts";
import type { Group } from "#model/group.ts";
import type { Point } from "#model/point.ts";
import type { BatchBegin } from "../receiver.ts";

/** A batch, and what its points say. */
export interface JudgedBatch {
  readonly group: Group;
  readonly begin: BatchBegin;
  readonly points: readonly Point[];
  readonly level: Level;
  /** The one that decided the level. */
  readonly point: Point;
}

export class AnswerLimit {
  readonly count: number;
  #held: JudgedBatch[] = [];

  constructor(count: number) {
    this.count = count;
  }

  /** Keeps a batch; gives those that wait no longer. */
  hold(batch: JudgedBatch): readonly JudgedBatch[] {
    const [first] = this.#held;
    const { tmaxMs, tmaxNs } = batch.begin;
    const isSame =
      first === undefined || (first.begin.tmaxMs === tmaxMs && first.begin.tmaxNs === tmaxNs);
    const earlier = isSame ? [] : this.end();
    this.#held.push(batch);
    return earlier;
  }

  /** The answer is whole: all that came with it. */
  end(): readonly JudgedBatch[] {
    const held = this.#held;
    this.#held = [];
    return held;
  }
}
