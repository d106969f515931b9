/**
 * A member that was removed from its cluster runs on, but sends no alerts: the others send them. It is set aside until an
 * operator wants it to go on by itself, or until it is in a cluster again.
 *
 * Kept on disk, so that a start changes nothing. A member that nobody was left to follow is not set aside.
 */

import type { Clock } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import type { Log } from "#lib/log.ts";
import { jsonCodec, put, remove, StorageError, type Store } from "#storage/store.ts";

/** One row while it is so. */
export const setAsideKind = jsonCodec("set_aside", (input) => {
  const sinceMs: unknown = Object(input).sinceMs;
  if (typeof sinceMs === "number") return { sinceMs };
  throw new StorageError("stored removal of an unknown form");
});

const ROW = "state";

type Listener = (isSo: boolean, why: "joined" | "asked" | "removed") => void;

export interface SetAsideParts {
  readonly store: Store;
  readonly clock: Clock;
  readonly log: Log;
}

export class SetAside {
  readonly #parts: SetAsideParts;
  readonly #listeners: Listener[] = [];
  #isSo: boolean;

  constructor(parts: SetAsideParts) {
    this.#parts = parts;
    this.#isSo = parts.store.table(setAsideKind).has(ROW);
    if (this.#isSo) parts.log.warn(RUNS_ON);
  }

  get isSo(): boolean {
    return this.#isSo;
  }

  onChange(listener: Listener): void {
    this.#listeners.push(listener);
  }

  /** The cluster has removed this member and goes on. */
  begin(): void {
    if (this.#isSo) return;
    const { store, clock, log } = this.#parts;
    log.warn(RUNS_ON);
    this.#tell(true, "removed");
    store
      .commit([put(setAsideKind, ROW, { sinceMs: clock.now().ms })])
      .catch((error: unknown) => log.error("removal not saved", { err: errorMessage(error) }));
  }

  /** It is in a cluster, and sends with the others. */
  joined(): void {
    this.#end("joined").catch((error: unknown) => {
      this.#parts.log.error("joining not saved", { err: errorMessage(error) });
    });
  }

  /** An operator wants it to go on by itself. Rejects with `StorageError`; nothing changes where it sent all the time. */
  resume(): Promise<void> {
    return this.#end("asked");
  }

  async #end(why: "joined" | "asked"): Promise<void> {
    if (!this.#isSo) return;
    this.#parts.log.info("this member sends alerts again");
    this.#tell(false, why);
    await this.#parts.store.commit([remove(setAsideKind, ROW)]);
  }

  #tell(isSo: boolean, why: "joined" | "asked" | "removed"): void {
    this.#isSo = isSo;
    for (const listener of this.#listeners) listener(isSo, why);
  }
}

const RUNS_ON =
  "this member was removed from its cluster and sends no alerts: the others do; stop it, or run `kapacitorctl member resume` " +
  "against it to have it go on by itself";
