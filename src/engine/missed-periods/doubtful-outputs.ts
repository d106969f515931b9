/**
 * Rule 2 of `docs/late-data.md` for periods that are read twice: what a doubtful result has sent to
 * an output is sent again only if it has changed.
 */

import { DOUBTFUL_OUTPUTS_MAX } from "../limits.ts";

export class DoubtfulOutputs {
  /** How often each output was sent, by its hash, oldest first. */
  #counts = new Map<bigint, number>();

  get isEmpty(): boolean {
    return this.#counts.size === 0;
  }

  add(text: string): void {
    if (this.#counts.size >= DOUBTFUL_OUTPUTS_MAX)
      this.#counts = new Map(this.#counts.entries().drop(DOUBTFUL_OUTPUTS_MAX / 2));
    const hash = Bun.hash.xxHash64(text);
    this.#counts.set(hash, (this.#counts.get(hash) ?? 0) + 1);
  }

  /** Returns true if the output was sent before. Each earlier copy excuses one repeat. */
  take(text: string): boolean {
    const hash = Bun.hash.xxHash64(text);
    const count = this.#counts.get(hash) ?? 0;
    if (count > 1) this.#counts.set(hash, count - 1);
    else this.#counts.delete(hash);
    return count > 0;
  }
}
