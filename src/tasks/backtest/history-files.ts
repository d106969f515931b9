/**
 * Answers of InfluxDB that backtests were given, kept for a while: whoever tries one script after another on the same hours asks
 * once.
 */

import type { Cancel, Clock } from "#lib/clock.ts";
import { PAST_FILES_MAX, PAST_KEPT_MS } from "./limits.ts";

interface Kept {
  readonly path: string;
  /** Backtests that read it now. */
  users: number;
  cancel: Cancel;
}

export interface PastFile {
  readonly path: string;
  /** Must be called when nobody reads it any more. */
  release(): void;
}

export class PastFiles {
  readonly #clock: Clock;
  readonly #remove: (path: string) => void;
  /** The one used last stands last. */
  readonly #kept = new Map<string, Kept>();

  constructor(clock: Clock, remove: (path: string) => void) {
    this.#clock = clock;
    this.#remove = remove;
  }

  find(key: string): PastFile | undefined {
    const kept = this.#kept.get(key);
    if (kept === undefined) return undefined;
    this.#kept.delete(key);
    this.#kept.set(key, kept);
    return this.#lend(key, kept);
  }

  /** Takes over a complete file. */
  keep(key: string, path: string): PastFile {
    this.#drop(key);
    const kept: Kept = { path, users: 0, cancel: () => {} };
    this.#kept.set(key, kept);
    const lent = this.#lend(key, kept);
    for (const [other, { users }] of this.#kept) {
      if (this.#kept.size <= PAST_FILES_MAX) break;
      if (users === 0) this.#drop(other);
    }
    return lent;
  }

  close(): void {
    for (const key of [...this.#kept.keys()]) this.#drop(key);
  }

  #lend(key: string, kept: Kept): PastFile {
    kept.cancel();
    kept.users++;
    return {
      path: kept.path,
      release: () => {
        kept.users--;
        if (kept.users > 0) return;
        // Dropped meanwhile by one who made it anew.
        if (this.#kept.get(key) !== kept) this.#remove(kept.path);
        else kept.cancel = this.#clock.after(PAST_KEPT_MS, () => this.#drop(key));
      },
    };
  }

  #drop(key: string): void {
    const kept = this.#kept.get(key);
    if (kept === undefined) return;
    kept.cancel();
    this.#kept.delete(key);
    if (kept.users === 0) this.#remove(kept.path);
  }
}
