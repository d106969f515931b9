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
import { type Cancel, type Clock, untilStep } from "#lib/clock.ts";
import { isStorableKey } from "./encode.ts";
import { topicEventKey, topicEvents, topicPrefix } from "./kinds/topic-events.ts";
import { OWED_STATES_PAUSE_MS, SHARED_STATES_STEP_MS, TOPIC_STATES_PER_COMMIT } from "./limits.ts";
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
  readonly #groups: { own?: Group; shared?: Group } = {};
  /** States whose write failed, by key, and the subset that is not replicated. */
  readonly #owed = new Map<string, Write>();
  readonly #ownOwed = new Set<string>();
  /**
   * Commits in progress, in order. A finished commit stays while an earlier one is pending, because
   * it may supersede that one's rows.
   */
  readonly #commits: Commit[] = [];
  /** The error of the last failed write. */
  #refusal: unknown;
  #repeat: Cancel | undefined;
  /** The retry in progress. */
  #paying: Promise<void> | undefined;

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
    const whose = isShared ? "shared" : "own";
    const group = this.#groups[whose] ?? this.#begin(whose);
    // The newest state wins, even if the older one is in the other batch.
    this.#groups[isShared ? "own" : "shared"]?.writes.delete(key);
    this.#forgetOwed(key);
    group.writes.set(key, write);
    if (group.writes.size >= TOPIC_STATES_PER_COMMIT) this.#write(whose);
    return group.stored.promise;
  }

  /** Rejects if the write fails. The deletions are then retried in the background. */
  async deleteTopic(topic: string, isKept = (_state: EventState) => false): Promise<void> {
    const { own, shared } = this.#groups;
    this.#write("own");
    this.#write("shared");
    // Wait for pending writes first, so that a failed one cannot be retried after the deletion.
    await Promise.allSettled([own?.stored.promise, shared?.stored.promise, this.#paying]);
    for (const key of this.#owed.keys())
      if (key.startsWith(topicPrefix(topic))) this.#forgetOwed(key);
    const table = this.#store.table(topicEvents);
    const page = { prefix: topicPrefix(topic), limit: DELETE_ROWS_MAX };
    let after: string | undefined;
    let refusal: { readonly why: unknown } | undefined;
    for (;;) {
      const rows = table.entries(after === undefined ? page : { ...page, after });
      if (rows.length === 0) break;
      const gone = rows.filter(([, { state }]) => !isKept(state));
      try {
        await this.#pass(removalsOf(gone.map(([key]) => key)));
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
    for (const key of removals.keys()) this.#forgetOwed(key);
    // Failed deletions are retried in the background.
    this.#pass(removals).catch(() => {});
  }

  settled(): Promise<void> | undefined {
    if (this.#paying !== undefined) return this.#paying.then(() => this.settled());
    return this.#ownOwed.size === 0 ? undefined : Promise.reject(this.#refusal);
  }

  /** Submits all pending writes to the store. */
  close(): void {
    this.#write("own");
    this.#write("shared");
    this.#pay();
  }

  #begin(whose: "own" | "shared"): Group {
    const group: Group = { writes: new Map(), stored: Promise.withResolvers() };
    this.#groups[whose] = group;
    const write = (): void => {
      if (this.#groups[whose] === group) this.#write(whose);
    };
    if (whose === "shared") {
      this.#clock.after(untilStep(this.#clock, SHARED_STATES_STEP_MS), write);
    } else {
      // Defer by two microtasks, so that notifications are started before the state is written.
      queueMicrotask(() => queueMicrotask(write));
    }
    return group;
  }

  #write(whose: "own" | "shared"): void {
    const group = this.#groups[whose];
    if (group === undefined) return;
    delete this.#groups[whose];
    const { resolve, reject } = group.stored;
    this.#pass(group.writes, () => whose === "own").then(() => {
      resolve();
      // The disk works again, so retry the failed writes now.
      if (this.#owed.size > 0) this.#pay();
    }, reject);
  }

  /**
   * Commits writes, and queues them for a retry on failure. `isOwn` is true for states that are not
   * replicated.
   */
  async #pass(writes: ReadonlyMap<string, Write>, isOwn = (_key: string) => false): Promise<void> {
    const commit = { writes, isDone: false };
    this.#commits.push(commit);
    try {
      await this.#store.commit([...writes.values()]);
    } catch (error) {
      this.#owe(commit, error, isOwn);
      throw error;
    } finally {
      commit.isDone = true;
      while (this.#commits[0]?.isDone === true) this.#commits.shift();
    }
  }

  #owe(commit: Commit, why: unknown, isOwn: (key: string) => boolean): void {
    const { own, shared } = this.#groups;
    const later = this.#commits.slice(this.#commits.indexOf(commit) + 1);
    this.#refusal = why;
    for (const [key, write] of commit.writes) {
      // Skip keys for which a newer state is pending or already written.
      if (own?.writes.has(key) || shared?.writes.has(key)) continue;
      if (later.some(({ writes }) => writes.has(key))) continue;
      this.#owed.set(key, write);
      if (isOwn(key)) this.#ownOwed.add(key);
    }
    this.#repeat ??= this.#clock.after(OWED_STATES_PAUSE_MS, () => this.#pay());
  }

  #forgetOwed(key: string): void {
    if (this.#owed.size === 0) return;
    this.#owed.delete(key);
    this.#ownOwed.delete(key);
  }

  #pay(): void {
    this.#repeat?.();
    this.#repeat = undefined;
    if (this.#paying !== undefined) return;
    const paying = this.#payOwed().finally(() => {
      this.#paying = undefined;
    });
    // `settled` reports a failure, and the retry timer is set in any case.
    paying.catch(() => {});
    this.#paying = paying;
  }

  async #payOwed(): Promise<void> {
    while (this.#owed.size > 0) {
      const writes = new Map([...this.#owed].slice(0, TOPIC_STATES_PER_COMMIT));
      const own = new Set([...writes.keys()].filter((key) => this.#ownOwed.has(key)));
      for (const key of writes.keys()) this.#forgetOwed(key);
      await this.#pass(writes, (key) => own.has(key));
    }
  }
}

function removalsOf(keys: readonly string[]): ReadonlyMap<string, Write> {
  return new Map(keys.map((key) => [key, remove(topicEvents, key)]));
}

/** A store that persists nothing. */
export const FORGETTING_TOPICS: TopicStore = {
  load: () => [],
  put: () => Promise.resolve(),
  deleteTopic: () => Promise.resolve(),
  forget: () => {},
  close: () => {},
};
