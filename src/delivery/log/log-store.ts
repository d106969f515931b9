/** Writes the notification log to the database, with one commit per event loop iteration. */

import { DISK_RETRY_MS, LOG_WRITE_DELAY_MS } from "#alert/limits.ts";
import { type Cancel, type Clock, untilBoundary } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import type { Log } from "#lib/log.ts";
import { isStorableKey } from "#storage/encode.ts";
import { SHARED_STATES_STEP_MS } from "#storage/limits.ts";
import type { Store, Write } from "#storage/store.ts";
import type { HandlerLog } from "./handler-log.ts";
import { handlerWrite, loadLog, putRecord, removeRecord } from "./log-rows.ts";
import type { LogRecord } from "./record.ts";

export interface LogStoreDeps {
  readonly clock: Clock;
  readonly log: Log;
  /** If absent, the log is lost on restart. */
  readonly database: Store | undefined;
  /** True if another live member also owns the topic. */
  isShared(topic: string): boolean;
  /** Passes the buffered topic states to the database. */
  flushStates(): void;
}

/**
 * When a record is written: in the next batch (`soon`), before the next request leaves (`request`),
 * or also before the next data write is acknowledged (`now`).
 */
export type Urgency = "soon" | "request" | "now";

interface Commit {
  /** A later write to a row replaces an earlier one. */
  readonly writes: readonly Write[];
  isDone: boolean;
}

export class LogStore {
  readonly #deps: LogStoreDeps;
  readonly #changed = new Set<LogRecord>();
  /** Prepared writes, such as deletions, and failed writes that will be retried, by row. */
  readonly #writes = new Map<string, Write>();
  /**
   * Commits in progress, in order. A finished commit stays while an earlier one is pending, because
   * it may supersede that one's rows.
   */
  readonly #commits: Commit[] = [];
  /** Topics with a change that must be durable before data writes are acknowledged. */
  #urgent = new Set<string>();
  #durable: Promise<void> = Promise.resolve();
  #refusal: { readonly error: unknown; readonly topics: ReadonlySet<string> } | undefined;
  #isUncommitted = false;
  #nextCommit: Promise<void> | undefined;
  #cancelTimer: Cancel | undefined;

  constructor(deps: LogStoreDeps) {
    this.#deps = deps;
  }

  load(open: (topic: string, handler: string) => HandlerLog): void {
    if (this.#deps.database !== undefined) loadLog(this.#deps.database, open);
  }

  save(record: LogRecord, when: Urgency): void {
    if (this.#deps.database === undefined) return;
    this.#changed.add(record);
    if (when === "request") this.#isUncommitted = true;
    if (when === "now") this.#writeThisTurn(record.topic);
    else if (this.#cancelTimer === undefined) {
      // Other owners have the same records, so this write can wait to be batched with topic states.
      const { clock, isShared } = this.#deps;
      this.#writeAfter(
        isShared(record.topic) ? untilBoundary(clock, SHARED_STATES_STEP_MS) : LOG_WRITE_DELAY_MS,
      );
    }
  }

  remove(record: LogRecord): void {
    this.#changed.delete(record);
    for (const write of removeRecord(record)) this.#queue(write);
  }

  saveHandler(log: HandlerLog): void {
    if (this.#deps.database === undefined) return;
    this.#queue(handlerWrite(log, "put"));
    this.#writeThisTurn(log.topic);
  }

  removeHandler(log: HandlerLog): void {
    if ((log.sinceMs ?? log.definition) !== undefined) this.#queue(handlerWrite(log, "remove"));
  }

  /**
   * Commits the changes that must precede a request, together with the topic states and all other
   * pending writes. The commit survives a process crash, but does not wait for a disk flush.
   * Returns `undefined` if these changes are already committed.
   */
  committed(): Promise<void> | undefined {
    if (!this.#isUncommitted) return undefined;
    this.#nextCommit ??= Promise.resolve().then(() => {
      this.#nextCommit = undefined;
      this.#isUncommitted = false;
      this.write();
      this.#deps.flushStates();
      this.#deps.database?.commitNow?.();
    });
    return this.#nextCommit;
  }

  /** Resolves when urgent changes are durable, or known to other owners. Rejects if neither. */
  async settled(): Promise<void> {
    if (this.#urgent.size > 0) this.write();
    await this.#durable;
    const refusal = this.#refusal;
    if (refusal === undefined) return;
    if ([...refusal.topics].some((topic) => !this.#deps.isShared(topic))) throw refusal.error;
  }

  /** Passes all changes to the database. */
  write(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    const { database } = this.#deps;
    const all = this.#writes.size === 0 ? [] : [...this.#writes.values()];
    if (all.length > 0) this.#writes.clear();
    for (const record of this.#changed) putRecord(record, all);
    this.#changed.clear();
    const urgent = this.#urgent;
    if (urgent.size > 0) this.#urgent = new Set();
    // A row that cannot be stored must not make the others fail.
    const writes = all.filter(({ key }) => isStorableKey(key));
    if (database === undefined || writes.length === 0) return;
    const commit = { writes, isDone: false };
    this.#commits.push(commit);
    // Losing an outcome in a power failure only repeats a notification.
    const mayWait = urgent.size === 0 && this.#refusal === undefined;
    const ended = database.commit(writes, { mayWait }).then(
      () => this.#stored(commit),
      (error: unknown) => this.#refused(commit, urgent, error),
    );
    const earlier = this.#durable;
    if (urgent.size > 0) this.#durable = ended.then(() => earlier);
  }

  #stored(commit: Commit): void {
    this.#end(commit);
    if (this.#writes.size === 0) this.#refusal = undefined;
  }

  #refused(commit: Commit, urgent: ReadonlySet<string>, error: unknown): void {
    const later = this.#commits.slice(this.#commits.indexOf(commit) + 1);
    const replaced = new Set(later.flatMap(({ writes }) => writes.map(rowOf)));
    for (const write of commit.writes.toReversed()) {
      const row = rowOf(write);
      if (!this.#writes.has(row) && !replaced.has(row)) this.#writes.set(row, write);
    }
    this.#end(commit);
    this.#refusal = { error, topics: urgent.union(this.#refusal?.topics ?? new Set()) };
    this.#deps.log.error("the notification log is not on disk yet", { err: errorMessage(error) });
    this.#writeAfter(DISK_RETRY_MS);
  }

  #end(commit: Commit): void {
    commit.isDone = true;
    while (this.#commits[0]?.isDone === true) this.#commits.shift();
  }

  #queue(write: Write): void {
    if (this.#deps.database === undefined) return;
    this.#writes.set(rowOf(write), write);
    this.#writeAfter(LOG_WRITE_DELAY_MS);
  }

  /** Writes in a microtask that runs before topic states are written, so the log is never older. */
  #writeThisTurn(topic: string): void {
    this.#isUncommitted = true;
    if (this.#urgent.size === 0) queueMicrotask(() => this.#urgent.size > 0 && this.write());
    this.#urgent.add(topic);
  }

  #writeAfter(ms: number): void {
    this.#cancelTimer ??= this.#deps.clock.after(ms, () => this.write());
  }
}

function rowOf({ kind, key }: Write): string {
  return kind.name + key;
}
