/**
 * Implements the `TopicStore` port, plus a no-op variant for when `persist-topics` is off.
 *
 * Writes are coalesced, because one run of points may raise hundreds of events for the same ID.
 * Local states are written at the end of the current task, and replicated states a few times per
 * second. Failed writes are kept and retried, because recognizing a recovery depends on the
 * previous state. `settled` rejects until they succeed.
 */

import type { EventState } from "#alert/event.ts";
import type { TopicStore } from "#alert/ports.ts";
import { type Cancel, type Clock, untilBoundary } from "#lib/clock.ts";
import { isStorableKey } from "./encode.ts";
import { topicEventKey, topicEvents, topicPrefix } from "./kinds/topic-events.ts";
import {
  FAILED_STATES_RETRY_MS,
  SHARED_STATES_STEP_MS,
  TOPIC_STATES_PER_COMMIT,
} from "./limits.ts";
import { put, remove, type Store, type Write } from "./store.ts";

/** Rows removed per commit when a topic is deleted. */
const DELETE_ROWS_MAX = 1_000;

/** States that are written together. */
interface Group {
  readonly writes: Map<string, Write>;
  readonly stored: PromiseWithResolvers<void>;
}

interface Commit {
  readonly writes: ReadonlyMap<string, Write>;
  isDone: boolean;
}

export class StoredTopics implements TopicStore {
  readonly #store: Store;
  readonly #clock: Clock;
  /**
   * The pending batches. `own` holds states that are not replicated, and `shared` those that are.
   */
  readonly #groups: Record<"own" | "shared", Group | undefined> = {
    own: undefined,
    shared: undefined,
  };
  /** States whose write failed, by key, and the subset that is not replicated. */
  readonly #failed = new Map<string, Write>();
  readonly #failedLocal = new Set<string>();
  /**
   * Commits in progress, in order. A finished commit stays while an earlier one is pending, because
   * it may supersede that one's rows.
   */
  readonly #commits: Commit[] = [];
  /** The error of the last failed write. */
  #lastError: unknown;
  #cancelRetry: Cancel | undefined;
  /** The retry in progress. */
  #retrying: Promise<void> | undefined;

  constructor(store: Store, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  *load(): Iterable<{ readonly topic: string; readonly state: EventState }> {
    for (const [, row] of this.#store.table(topicEvents).entries()) yield row;
  }

  put(topic: string, state: EventState, isShared = false): Promise<void> {
    const key = topicEventKey(topic, state.id);
    const write = put(topicEvents, key, { topic, state });
    // Commit an invalid key separately, so that it does not fail the whole batch.
    if (!isStorableKey(key)) return this.#store.commit([write]);
    const scope = isShared ? "shared" : "own";
    const group = this.#groups[scope] ?? this.#begin(scope);
    // The newest state wins, even if the older one is in the other batch.
    this.#groups[isShared ? "own" : "shared"]?.writes.delete(key);
    this.#dropFailed(key);
    group.writes.set(key, write);

    return group.stored.promise;
  }

  /** Rejects if the write fails. The deletions are then retried in the background. */
  async deleteTopic(topic: string, isKept = (_state: EventState) => false): Promise<void> {
    const { own, shared } = this.#groups;
    this.#write("own");
    this.#write("shared");
    // Wait for pending writes first, so that a failed one cannot be retried after the deletion.
    await Promise.allSettled([own?.stored.promise, shared?.stored.promise, this.#retrying]);
    for (const key of this.#failed.keys())
      if (key.startsWith(topicPrefix(topic))) this.#dropFailed(key);
    const table = this.#store.table(topicEvents);
    const page = { prefix: topicPrefix(topic), limit: DELETE_ROWS_MAX };
    let after: string | undefined;
    let refusal: { readonly why: unknown } | undefined;
    for (;;) {
      const rows = table.entries(after === undefined ? page : { ...page, after });
      if (rows.length === 0) break;
      const gone = rows.filter(([, { state }]) => !isKept(state));
      try {
        await this.#commit(removalsOf(gone.map(([key]) => key)));
      } catch (why) {
        refusal ??= { why };
      }
      // Advance the cursor only if rows remain. Otherwise the next page starts at the beginning.
      if (refusal !== undefined || gone.length < rows.length) after = rows.at(-1)?.[0];
    }
    if (refusal !== undefined) throw refusal.why;
  }

  forget(topic: string, ids: readonly string[]): void {
    const removals = removalsOf(ids.map((id) => topicEventKey(topic, id)));
    for (const key of removals.keys()) this.#dropFailed(key);
    // Failed deletions are retried in the background.
    this.#commit(removals).catch(() => {});
  }

  settled(): Promise<void> | undefined {
    if (this.#retrying !== undefined) return this.#retrying.then(() => this.settled());
    return this.#failedLocal.size === 0 ? undefined : Promise.reject(this.#lastError);
  }

  /** Submits all pending writes to the store. */
  close(): void {
    this.flush();
    this.#startRetry();
  }

  flush(): void {
    this.#write("own");
    this.#write("shared");
  }

  #begin(scope: "own" | "shared"): Group {
    const group: Group = { writes: new Map(), stored: Promise.withResolvers() };
    this.#groups[scope] = group;
    const write = (): void => {
      if (this.#groups[scope] === group) this.#write(scope);
    };
    if (scope === "shared") {
      this.#clock.after(untilBoundary(this.#clock, SHARED_STATES_STEP_MS), write);
    } else {
      // Defer by two microtasks, so that notifications are started before the state is written.
      queueMicrotask(() => queueMicrotask(write));
    }
    return group;
  }

  #write(scope: "own" | "shared"): void {
    const group = this.#groups[scope];
    if (group === undefined) return;
    this.#groups[scope] = undefined;
    const { resolve, reject } = group.stored;
    // Large batches are split only now, so that no state is committed ahead of its notification.
    const commits = inChunks(group.writes).map((writes) =>
      this.#commit(writes, () => scope === "own"),
    );
    Promise.all(commits).then(() => {
      resolve();
      // The disk works again, so retry the failed writes now.
      if (this.#failed.size > 0) this.#startRetry();
    }, reject);
  }

  /**
   * Commits writes, and queues them for a retry on failure. `isOwn` is true for states that are not
   * replicated.
   */
  async #commit(
    writes: ReadonlyMap<string, Write>,
    isOwn = (_key: string) => false,
  ): Promise<void> {
    const commit = { writes, isDone: false };
    this.#commits.push(commit);
    try {
      await this.#store.commit([...writes.values()]);
    } catch (error) {
      this.#keepForRetry(commit, error, isOwn);
      throw error;
    } finally {
      commit.isDone = true;
      while (this.#commits[0]?.isDone === true) this.#commits.shift();
    }
  }

  #keepForRetry(commit: Commit, why: unknown, isOwn: (key: string) => boolean): void {
    const { own, shared } = this.#groups;
    const later = this.#commits.slice(this.#commits.indexOf(commit) + 1);
    this.#lastError = why;
    for (const [key, write] of commit.writes) {
      // Skip keys for which a newer state is pending or already written.
      if (own?.writes.has(key) || shared?.writes.has(key)) continue;
      if (later.some(({ writes }) => writes.has(key))) continue;
      this.#failed.set(key, write);
      if (isOwn(key)) this.#failedLocal.add(key);
    }
    this.#cancelRetry ??= this.#clock.after(FAILED_STATES_RETRY_MS, () => this.#startRetry());
  }

  #dropFailed(key: string): void {
    if (this.#failed.size === 0) return;
    this.#failed.delete(key);
    this.#failedLocal.delete(key);
  }

  #startRetry(): void {
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
    if (this.#retrying !== undefined) return;
    const paying = this.#retryFailed().finally(() => {
      this.#retrying = undefined;
    });
    // `settled` reports a failure, and the retry timer is set in any case.
    paying.catch(() => {});
    this.#retrying = paying;
  }

  async #retryFailed(): Promise<void> {
    while (this.#failed.size > 0) {
      const writes = new Map([...this.#failed].slice(0, TOPIC_STATES_PER_COMMIT));
      const own = new Set([...writes.keys()].filter((key) => this.#failedLocal.has(key)));
      for (const key of writes.keys()) this.#dropFailed(key);
      await this.#commit(writes, (key) => own.has(key));
    }
  }
}

function removalsOf(keys: readonly string[]): ReadonlyMap<string, Write> {
  return new Map(keys.map((key) => [key, remove(topicEvents, key)]));
}

/** A store that persists nothing. */
export const NULL_TOPIC_STORE: TopicStore = {
  load: () => [],
  put: () => Promise.resolve(),
  deleteTopic: () => Promise.resolve(),
  forget: () => {},
  close: () => {},
};

function inChunks(writes: ReadonlyMap<string, Write>): readonly ReadonlyMap<string, Write>[] {
  if (writes.size <= TOPIC_STATES_PER_COMMIT) return [writes];
  const chunks = Map.groupBy(writes, (_, i) => Math.floor(i / TOPIC_STATES_PER_COMMIT));
  return [...chunks.values()].map((entries) => new Map(entries));
}
