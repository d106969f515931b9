/** Creates and removes marks for the API, stores them, and applies changes from other members. */

import { errorMessage } from "#lib/errors.ts";
import type { Log } from "#lib/log.ts";
import type { Random } from "#lib/random.ts";
import { uuid4 } from "#lib/uuid.ts";
import { MARKS_MAX } from "../limits.ts";
import type { RecordStore } from "../ports.ts";
import { type Decided, RecordEdits } from "../record-edits.ts";
import { checkMark, type MarkChange, type MarkDraft, Marks } from "./mark.ts";
import type { MarkDefinitions, MarkEdit } from "./ports.ts";

export interface MarkServiceDeps {
  readonly store: RecordStore<MarkChange>;
  readonly random: Random;
  readonly log: Log;
}

export class MarkService implements MarkDefinitions {
  readonly #deps: MarkServiceDeps;
  readonly #marks = new Marks();
  readonly #edits = new RecordEdits<MarkEdit, MarkChange>();

  /** Reads the marks from disk. Throws `StorageError`. */
  constructor(deps: MarkServiceDeps) {
    this.#deps = deps;
    for (const change of deps.store.load()) this.#marks.put(change);
  }

  /** Resolves when all pending edits are on disk. */
  async close(): Promise<void> {
    await this.#edits.close();
  }

  list(): ReturnType<MarkDefinitions["list"]> {
    return this.#marks.list();
  }

  create(draft: MarkDraft): Promise<MarkEdit> {
    return this.#edits.edit(async () => {
      const wrong = checkMark(draft);
      if (wrong !== undefined) return refused("invalid", wrong);
      const mark = { id: uuid4(this.#deps.random), ...draft };
      const change = { mark, isRemoved: false };
      if (!this.#marks.wants(change)) {
        return refused("invalid", `there are already ${MARKS_MAX} later marks`);
      }
      await this.#write(change);
      return { edit: { kind: "done", mark }, change };
    });
  }

  remove(id: string): Promise<MarkEdit> {
    return this.#edits.edit(async () => {
      const old = this.#marks.get(id);
      if (old === undefined) return refused("unknown", `unknown mark: ${JSON.stringify(id)}`);
      const { mark } = old;
      if (old.isRemoved) return { edit: { kind: "done", mark } };
      const change = { mark: { ...mark, text: "", user: "" }, isRemoved: true };
      await this.#write(change);
      return { edit: { kind: "done", mark }, change };
    });
  }

  // Replication.

  /**
   * Applies a change from another member and stores it. Resolves to false if it was already known.
   */
  apply(change: MarkChange): Promise<boolean> {
    return this.#edits.run(async () => {
      if (!this.#marks.wants(change)) return false;
      await this.#write(change);
      return true;
    });
  }

  /** Returns all marks, including tombstones. */
  changes(): readonly MarkChange[] {
    return this.#marks.changes();
  }

  /**
   * The listener is called once a local edit is on disk. The edit waits for the returned promise.
   */
  onChange(listener: (change: MarkChange) => Promise<void>): void {
    this.#edits.onChange(listener);
  }

  async #write(change: MarkChange): Promise<void> {
    const { store, log } = this.#deps;
    await store.put(change);
    const gone = this.#marks.put(change);
    if (gone.length === 0) return;
    // If the removal fails, it is retried after a restart.
    await store.remove(gone).catch((error: unknown) => {
      log.error("failed to delete the marks beyond the limit", { err: errorMessage(error) });
    });
  }
}

function refused(reason: "invalid" | "unknown", error: string): Decided<MarkEdit, MarkChange> {
  return { edit: { kind: "refused", reason, error } };
}
