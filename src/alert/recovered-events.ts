/**
 * Purges resolved alerts a day after every member knows of their recovery. If they were purged
 * earlier, a member that was offline could restore them as firing. The day restarts with the
 * process.
 */

import { type Cancel, type Clock, every } from "#lib/clock.ts";
import { RECOVERED_AT_ONCE, RECOVERED_KEPT_MS, RECOVERED_SWEEP_MS } from "./limits.ts";
import type { OtherTopics } from "./ports.ts";
import type { TopicTable } from "./topic-table.ts";

export interface RecoveredEventsDeps extends OtherTopics {
  readonly clock: Clock;
  readonly topics: Pick<TopicTable, "forgetRecovered">;
}

export class RecoveredEvents {
  readonly #deps: RecoveredEventsDeps;
  /** The samples of `knownUntil` from the last day. */
  readonly #known: { readonly at: number; readonly until: number }[] = [];
  #cancel: Cancel | undefined;

  constructor(deps: RecoveredEventsDeps) {
    this.#deps = deps;
  }

  open(): void {
    this.#cancel ??= every(this.#deps.clock, RECOVERED_SWEEP_MS, () => this.#sweep());
  }

  close(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #sweep(): void {
    const { clock, topics, knownUntil, isShared } = this.#deps;
    const now = clock.monoMs();
    const dayAgo = now - RECOVERED_KEPT_MS;
    this.#known.push({ at: now, until: knownUntil() });
    while ((this.#known[1]?.at ?? now) <= dayAgo) this.#known.shift();
    const isDay = (this.#known[0]?.at ?? now) <= dayAgo;
    // Use the minimum, because a member may lose data through a full disk or a restored backup.
    const until = Math.min(...this.#known.map((known) => known.until));
    const shared = isDay ? until : Number.NEGATIVE_INFINITY;
    topics.forgetRecovered((topic) => (isShared(topic) ? shared : dayAgo), RECOVERED_AT_ONCE);
  }
}
