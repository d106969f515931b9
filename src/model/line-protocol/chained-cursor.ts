/**
 * Reads several messages through one cursor. An invalid message does not affect the others.
 * `firstBad` is a message index.
 */

import { errorMessage } from "#lib/errors.ts";
import { LINE_ERRORS_MAX } from "../limits.ts";
import type { Point } from "../point.ts";
import type { PointCursor } from "./point-cursor.ts";

export class ChainedCursor implements PointCursor {
  readonly points: Point[] = [];
  readonly errors: string[] = [];
  lines = 0;
  bad = 0;
  firstBad = 0;
  recoded = 0;
  readonly #parts: readonly (() => PointCursor)[];
  #at = 0;
  #cursor: PointCursor | undefined;

  /** Cursors are opened lazily, so only one message is decoded at a time. */
  constructor(parts: readonly (() => PointCursor)[]) {
    this.#parts = parts;
  }

  next(linesMax: number): boolean {
    const open = this.#parts[this.#at];
    if (open === undefined) return true;
    try {
      this.#cursor ??= open();
      if (!this.#cursor.next(linesMax)) return false;
      this.#add(this.#cursor);
    } catch (error) {
      this.#refuse(1, [errorMessage(error)]);
    }
    this.#cursor = undefined;
    this.#at++;
    return this.#at === this.#parts.length;
  }

  #add({ points, lines, bad, errors, recoded }: PointCursor): void {
    for (const point of points) this.points.push(point);
    this.lines += lines;
    this.recoded += recoded;
    if (bad > 0) this.#refuse(bad, errors);
  }

  #refuse(count: number, errors: readonly string[]): void {
    if (this.bad === 0) this.firstBad = this.#at;
    this.bad += count;
    this.errors.push(...errors.slice(0, LINE_ERRORS_MAX - this.errors.length));
  }
}
