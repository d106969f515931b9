/**
 * Definitions on every member, whatever they define: pushed when they are made, repaired by sync.
 *
 * A sync finds what a push missed (definition-sync.ts). On joining a cluster the cluster's definitions win over those brought
 * along. The owner of the table decides who may edit, and what a definition does.
 */

import type { Cancel } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import { put, remove, type Write } from "#storage/store.ts";
import { CLOCKS_EQUAL_MS } from "../../clock-difference.ts";
import type { ClusterView, MemberId } from "../../ports.ts";
import { isUnknownCall } from "../../rpc/rpc-error.ts";
import { ask, serve } from "../../rpc/typed-calls.ts";
import { REPLICATION_STATE } from "../kinds.ts";
import { CONTACT_EVERY_MS, PUSH_TIMEOUT_MS, TOMBSTONE_MS, WRITE_RETRY_MS } from "../limits.ts";
import { DefinitionSync } from "./definition-sync.ts";
import { type Definition, DefinitionTable, type VersionClock } from "./definition-table.ts";
import type { ReplicatedKind, ReplicationBase } from "./replicated-kind.ts";

export interface ReplicationOptions {
  /** `[alert] full-sync-interval`, ms. */
  readonly fullSyncMs: number;
  /** Absent: versions count edits. */
  readonly versions?: VersionClock;
}

/** The owner of the table learns here of changes that it did not make. */
export interface DefinitionEffects<V> {
  /** Definitions of other members took effect. The sender is answered when the returned promise resolves. */
  merged(changes: readonly Merged<V>[]): Promise<void> | void;
  /** These are gone without a tombstone: this member was away for too long, or was removed from its cluster. */
  dropped(definitions: readonly Definition<V>[], why: "away" | "removed"): void;
}

export interface Merged<V> {
  readonly now: Definition<V>;
  readonly before: Definition<V> | undefined;
}

/** `null` deletes. `at`: when, if the editor has its own idea of that, ms. */
export interface Edit<V> {
  readonly key: string;
  readonly value: V | null;
  readonly at?: number | undefined;
}

export class DefinitionReplication<V> {
  readonly #base: ReplicationBase;
  readonly #kind: ReplicatedKind<V>;
  readonly #effects: DefinitionEffects<V>;
  readonly #table: DefinitionTable<V>;
  readonly #counters: Record<string, number> = {};
  readonly #sync: DefinitionSync<V>;
  readonly #synced: ((member: MemberId) => void)[] = [];
  #clusterId: string;
  /** Does anybody else belong to the cluster? */
  #isShared: boolean;
  #contactAt: number;
  #contactStoredAt: number;
  /** Away for longer than tombstones live: the first sync replaces the table. */
  #isStale: boolean;
  #closed = false;
  /** Keys of definitions whose rows the disk refused. */
  readonly #unwritten = new Set<string>();
  #isStateUnwritten = false;
  /** Counts the writes of rows from the table, so that an edit notices those that ran while it was being stored. */
  #writes = 0;
  #cancelRetry: Cancel | undefined;

  /** Reads the definitions from disk. Throws `StorageError`. */
  constructor(
    base: ReplicationBase,
    kind: ReplicatedKind<V>,
    options: ReplicationOptions,
    effects: DefinitionEffects<V>,
  ) {
    this.#base = base;
    this.#kind = kind;
    this.#effects = effects;
    this.#table = new DefinitionTable(() => base.membership.view().localId, options.versions);
    const view = base.membership.view();
    const state = base.store.table(kind.state).get(REPLICATION_STATE);
    this.#clusterId = state?.clusterId ?? view.clusterId;
    this.#isShared = state?.shared ?? false;
    this.#contactAt = state?.contactAt ?? 0;
    this.#contactStoredAt = this.#contactAt;
    this.#isStale = this.#contactAt > 0 && this.wallMs() - this.#contactAt > TOMBSTONE_MS;
    for (const [, definition] of base.store.table(kind.definitions).entries()) {
      this.#table.put(definition);
    }
    this.#sync = new DefinitionSync(base, kind, options.fullSyncMs, {
      table: this.#table,
      isStale: () => this.#isStale,
      // Two members that were both away do not know what was deleted: each keeps what it has.
      take: ({ definitions, isStale }, from) =>
        this.#isStale && !isStale
          ? this.#replaceAll(definitions, from)
          : this.#mergeAll(definitions, from),
      push: (to, definitions) => this.push(to, definitions, 1),
      synced: (member) => this.#contacted(member),
      forgetExpired: () => this.#forgetExpired(),
      count: (what) => this.count(what),
      failed: (member, error) => {
        this.count("syncs_failed");
        this.#debug("not synced", member, error);
      },
    });
  }

  /** Starts answering and repairing. Call it before RPC accepts connections. */
  open(): void {
    const { membership, rpc } = this.#base;
    serve(rpc, this.#kind.push, async (from, definitions) => {
      await this.#mergeAll(definitions, from);
      return null;
    });
    this.#sync.serve();
    membership.onChange((view) => this.#follow(view));
    this.#follow(membership.view());
    this.#sync.start();
  }

  close(): void {
    this.#closed = true;
    this.#cancelRetry?.();
    if (this.#unwritten.size > 0 || this.#isStateUnwritten) this.#write([]).catch(() => {});
    this.#sync.close();
  }

  get(key: string): Definition<V> | undefined {
    return this.#table.get(key);
  }

  /** Tombstones too. */
  all(): IterableIterator<Definition<V>> {
    return this.#table.all();
  }

  get size(): number {
    return this.#table.size;
  }

  /** Equal on members whose tables are equal. */
  get digest(): string {
    return this.#table.digest;
  }

  /**
   * Edits made here: put on disk, together with `more`, and then in force. Rejects with `StorageError`; nothing has changed
   * then.
   */
  async save(edits: readonly Edit<V>[], more: readonly Write[] = []): Promise<Definition<V>[]> {
    const made = edits.map(({ key, value, at = this.wallMs() }) =>
      this.#table.edit(key, value, at),
    );
    const writes = made.map((one) => put(this.#kind.definitions, one.key, one));
    const before = this.#writes;
    await this.#base.store.commit([...writes, ...more]);
    for (const one of made) this.#table.take(one);
    // Rows written meanwhile are as the table was.
    if (this.#writes !== before) await this.#write(made);
    return made;
  }

  /** True when the member has them on disk; tried this often. */
  async push(member: MemberId, made: readonly Definition<V>[], tries: number): Promise<boolean> {
    const payload = { definitions: made.map(this.#kind.encode) };
    for (let i = 0; i < tries && !this.#closed; i++) {
      try {
        const how = { payload, timeoutMs: PUSH_TIMEOUT_MS };
        await ask(this.#base.rpc, this.#kind.push, member, how);
        return true;
      } catch (error) {
        if (isUnknownCall(error)) return false;
        this.count("pushes_failed");
        this.#debug("not pushed", member, error);
      }
    }
    return false;
  }

  /** The other members, well or not. */
  others(): readonly MemberId[] {
    const view = this.#base.membership.view();
    return view.members.map(({ id }) => id).filter((id) => id !== view.localId);
  }

  /**
   * Called after every sync that went through: this member and that one hold the same definitions and have both carried
   * out the deletions that the other knew of.
   */
  onSynced(listener: (member: MemberId) => void): void {
    this.#synced.push(listener);
  }

  /** Syncs until the member's table equals this one's; false when that took longer than `boundMs`. */
  untilEqual(member: MemberId, boundMs: number): Promise<boolean> {
    return this.#sync.untilEqual(member, boundMs);
  }

  counters(): Readonly<Record<string, number>> {
    const { noun } = this.#kind;
    const sinceContact = this.#contactAt === 0 ? 0 : this.wallMs() - this.#contactAt;
    return {
      [`${noun}_definitions`]: this.#table.size,
      [`${noun}_last_sync_age_ms`]: Math.max(0, sinceContact),
      ...this.#counters,
    };
  }

  count(what: string): void {
    const counter = `${this.#kind.noun}_${what}`;
    this.#counters[counter] = (this.#counters[counter] ?? 0) + 1;
  }

  wallMs(): number {
    return Math.max(0, this.#base.clock.now().ms);
  }

  #debug(what: string, member: MemberId, error: unknown): void {
    const message = `${this.#kind.noun}s ${what}`;
    this.#base.log.debug(message, { member, err: errorMessage(error) });
  }

  async #mergeAll(definitions: readonly Definition<V>[], from: MemberId): Promise<void> {
    const merged: Merged<V>[] = [];
    const revived: Definition<V>[] = [];
    // The answer promises that these definitions are on disk, so those that the disk refused before are written, too.
    const unwritten = definitions.filter(({ key }) => this.#unwritten.has(key));
    for (const sent of definitions) {
      const definition = this.#carriedOut(sent);
      // An old tombstone is not kept for its own sake, but what it deleted must not come back by way of us.
      if (this.#isExpired(definition) && this.#table.get(definition.key)?.value == null) continue;
      const result = this.#table.merge(definition);
      if (result.kind === "kept") continue;
      if (result.kind === "revived") {
        revived.push(result.now);
        continue;
      }
      merged.push({ now: definition, before: result.before });
      this.#logReplaced(result.before, definition);
    }
    if (merged.length + revived.length + unwritten.length === 0) return;
    this.count("merges");
    const effects = this.#effects.merged(merged);
    await this.#write([...merged.map(({ now }) => now), ...revived]);
    await effects;
    if (revived.length > 0) void this.push(from, revived, 1);
  }

  /**
   * A deletion that takes effect here is remembered from now on, whatever the clock says of the member that made it: what was
   * deleted must not come back by one that was away.
   */
  #carriedOut(sent: Definition<V>): Definition<V> {
    const isDeleted = sent.value === null && this.#table.get(sent.key)?.value != null;
    const isLate = isDeleted && this.wallMs() - sent.at > CLOCKS_EQUAL_MS;
    return isLate ? { ...sent, at: this.wallMs() } : sent;
  }

  /** An edit that lost is shown in full, with both members, because nobody else remembers it. */
  #logReplaced(before: Definition<V> | undefined, after: Definition<V>): void {
    if (before?.value == null || Bun.deepEquals(before.value, after.value)) return;
    const wasOffered = before.version.counter === 0;
    const isConcurrent = before.version.counter === after.version.counter;
    if (!wasOffered && !isConcurrent) return;
    const { noun, named } = this.#kind;
    const message = wasOffered
      ? `${noun} replaced by the cluster's`
      : `concurrent edit of a ${noun} lost`;
    this.#base.log.warn(message, {
      ...named(before.key),
      member: before.version.member,
      winner: after.version.member,
      replaced: JSON.stringify(before.value, (_key, value) =>
        typeof value === "bigint" ? String(value) : value,
      ),
    });
  }

  #isExpired({ value, at }: Definition<V>): boolean {
    return value === null && this.wallMs() - at > TOMBSTONE_MS;
  }

  /** A cluster ID that changed means that this member joined (members are there) or was removed (it is alone). */
  #follow(view: ClusterView): void {
    const wasShared = this.#isShared;
    this.#isShared = view.members.length > 1;
    if (view.clusterId === this.#clusterId) {
      if (wasShared !== this.#isShared) this.#rewrite([], []);
      return;
    }
    this.#clusterId = view.clusterId;
    this.#isStale = false;
    this.#contactAt = 0;
    if (this.#isShared) {
      const { changed, dropped } = this.#table.demote();
      this.#rewrite(changed, dropped);
    } else if (wasShared && !this.#kind.staysWhenRemoved) {
      const gone = [...this.#table.all()];
      for (const definition of gone) this.#table.drop(definition);
      this.#rewrite([], gone);
      this.#effects.dropped(gone, "removed");
    } else this.#rewrite([], []);
  }

  #rewrite(changed: readonly Definition<V>[], gone: readonly Definition<V>[]): void {
    this.#isStateUnwritten = true;
    // The failure is logged, and the write tried again.
    this.#write([...changed, ...gone]).catch(() => {});
  }

  /**
   * Brings the rows of these definitions in line with the table, and those that the disk refused before. Rejects with
   * `StorageError`, and tries again until it succeeds: a definition that other members have must not be gone after a start.
   */
  async #write(changed: readonly Definition<V>[]): Promise<void> {
    this.#writes++;
    const keys = new Set([...this.#unwritten, ...changed.map(({ key }) => key)]);
    const hasState = this.#isStateUnwritten;
    this.#unwritten.clear();
    this.#isStateUnwritten = false;
    const { definitions, noun } = this.#kind;
    const writes = [...keys].map((key) => {
      const known = this.#table.get(key);
      return known === undefined ? remove(definitions, key) : put(definitions, key, known);
    });
    try {
      await this.#base.store.commit(hasState ? [...writes, this.#stateWrite()] : writes);
    } catch (error) {
      for (const key of keys) this.#unwritten.add(key);
      this.#isStateUnwritten ||= hasState;
      this.#base.log.error(`${noun}s are not on disk yet`, { err: errorMessage(error) });
      this.#retryLater();
      throw error;
    }
  }

  #retryLater(): void {
    if (this.#closed) return;
    this.#cancelRetry ??= this.#base.clock.after(WRITE_RETRY_MS, () => {
      this.#cancelRetry = undefined;
      this.#write([]).catch(() => {});
    });
  }

  #stateWrite(): Write {
    this.#contactStoredAt = this.#contactAt;
    return put(this.#kind.state, REPLICATION_STATE, {
      clusterId: this.#clusterId,
      contactAt: this.#contactAt,
      shared: this.#isShared,
    });
  }

  #forgetExpired(): void {
    const expired = [...this.#table.all()].filter((one) => this.#isExpired(one));
    if (expired.length === 0) return;
    for (const definition of expired) this.#table.drop(definition);
    this.#write(expired).catch(() => {});
  }

  /** Away for longer than tombstones live: what the others do not have was deleted meanwhile. */
  async #replaceAll(theirs: readonly Definition<V>[], member: MemberId): Promise<void> {
    const known = new Set(theirs.map(({ key }) => key));
    const unknown = [...this.#table.all()].filter(({ key }) => !known.has(key));
    const { noun, named } = this.#kind;
    for (const definition of unknown) {
      this.#table.drop(definition);
      if (definition.value === null) continue;
      this.#base.log.warn(`${noun} dropped: this member was away for too long`, {
        ...named(definition.key),
      });
    }
    this.#effects.dropped(unknown, "away");
    await this.#write(unknown);
    await this.#mergeAll(theirs, member);
  }

  async #contacted(member: MemberId): Promise<void> {
    this.#isStale = false;
    this.#contactAt = this.wallMs();
    this.count("syncs");
    if (this.#contactAt - this.#contactStoredAt >= CONTACT_EVERY_MS) {
      this.#isStateUnwritten = true;
      await this.#write([]);
    }
    for (const listener of this.#synced) listener(member);
  }
}
