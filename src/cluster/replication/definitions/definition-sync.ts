/**
 * Anti-entropy for definition tables: compares the table with a peer's and exchanges what either
 * side lacks.
 *
 * A sync runs whenever a connection comes up, and periodically with a random peer. If the tables
 * are equal, only a checksum is sent.
 */

import type { Cancel } from "#lib/clock.ts";
import type { SyncAnswer, SyncRequest } from "../../calls/payloads/definition-payloads.ts";
import type { MemberId } from "../../ports.ts";
import { encodePayload } from "../../rpc/codec.ts";
import { isUnknownCall, RpcError } from "../../rpc/rpc-error.ts";
import { ask, serve } from "../../rpc/typed-calls.ts";
import {
  EQUAL_PAUSE_MS,
  SYNC_PAGE_BYTES,
  SYNC_PAGE_MAX,
  SYNC_RETRY_MS,
  SYNC_TIMEOUT_MS,
} from "../limits.ts";
import type { Definition, DefinitionTable } from "./definition-table.ts";
import type { ReplicatedKind, ReplicationBase } from "./replicated-kind.ts";

export interface WholeTable<V> {
  readonly definitions: readonly Definition<V>[];
  /** True if the peer was offline for longer than tombstones are retained. */
  readonly isStale: boolean;
}

export interface SyncHost<V> {
  readonly table: DefinitionTable<V>;
  /** True if this member was offline for longer than tombstones are retained. */
  isStale(): boolean;
  take(theirs: WholeTable<V>, from: MemberId): Promise<void>;
  /** Sends definitions that the member lacks. Returns false on failure. */
  push(to: MemberId, definitions: readonly Definition<V>[]): Promise<boolean>;
  /** Called after a successful sync. */
  synced(member: MemberId): Promise<void>;
  /**
   * Purges expired tombstones. Called before each comparison, because members would otherwise purge
   * at different times.
   */
  forgetExpired(): void;
  count(what: string): void;
  failed(member: MemberId, error: unknown): void;
}

export class DefinitionSync<V> {
  readonly #base: ReplicationBase;
  readonly #kind: ReplicatedKind<V>;
  readonly #intervalMs: number;
  readonly #host: SyncHost<V>;
  readonly #syncing = new Set<MemberId>();
  readonly #linked = new Set<MemberId>();
  readonly #planned = new Map<MemberId, Cancel>();
  #cancelNext: Cancel = () => {};
  #closed = false;

  constructor(
    base: ReplicationBase,
    kind: ReplicatedKind<V>,
    intervalMs: number,
    host: SyncHost<V>,
  ) {
    this.#base = base;
    this.#kind = kind;
    this.#intervalMs = intervalMs;
    this.#host = host;
  }

  /** Registers the RPC handler and tracks which peers are connected. */
  serve(): void {
    const { rpc } = this.#base;
    serve(rpc, this.#kind.sync, (_from, request) => this.#answer(request));
    rpc.onLink((member, state) => {
      if (state === "up") {
        this.#linked.add(member);
        this.#soon(member, 0);
      } else this.#linked.delete(member);
    });
  }

  /** Starts the periodic sync. */
  start(): void {
    const wait = this.#intervalMs * (0.9 + 0.2 * this.#base.random.float());
    this.#cancelNext = this.#base.clock.after(wait, () => {
      this.#host.forgetExpired();
      const linked = [...this.#linked];
      const member = linked[this.#base.random.below(Math.max(1, linked.length))];
      if (member !== undefined) this.#soon(member, 0);
      this.start();
    });
  }

  close(): void {
    this.#closed = true;
    this.#cancelNext();
    for (const cancel of this.#planned.values()) cancel();
    this.#planned.clear();
  }

  /**
   * Syncs until the member's table equals ours. Returns false if that takes longer than `boundMs`.
   */
  async untilEqual(member: MemberId, boundMs: number): Promise<boolean> {
    const { clock, rpc } = this.#base;
    const end = clock.monoMs() + boundMs;
    while (!this.#closed && clock.monoMs() < end) {
      const payload: SyncRequest = { digest: this.#digest(), after: "" };
      const timeoutMs = Math.min(SYNC_TIMEOUT_MS, Math.max(1, end - clock.monoMs()));
      const isSame = await ask(rpc, this.#kind.sync, member, { payload, timeoutMs }).then(
        ({ same }) => same,
        // An older release lacks this call. It will sync after its upgrade.
        isUnknownCall,
      );
      if (isSame) return true;
      await this.#sync(member);
      await new Promise<void>((resolve) => void clock.after(EQUAL_PAUSE_MS, resolve));
    }
    return false;
  }

  #digest(): string {
    this.#host.forgetExpired();
    return this.#host.table.digest;
  }

  #soon(member: MemberId, delayMs: number): void {
    if (this.#closed || this.#planned.has(member)) return;
    const cancel = this.#base.clock.after(delayMs, () => {
      this.#planned.delete(member);
      void this.#sync(member);
    });
    this.#planned.set(member, cancel);
  }

  /** Pulls the member's newer definitions and pushes those that it lacks. Never rejects. */
  async #sync(member: MemberId): Promise<void> {
    if (this.#syncing.has(member) || this.#closed) return;
    this.#syncing.add(member);
    try {
      const theirs = await this.#pullAll(member);
      if (theirs !== "same") {
        await this.#host.take(theirs, member);
        await this.#giveBack(member, theirs.definitions);
      }
      await this.#host.synced(member);
    } catch (error) {
      if (isUnknownCall(error)) {
        // A member without this call cannot have deletions that we missed. It syncs when it
        // reconnects after its upgrade.
        if (!this.#host.isStale()) await this.#host.synced(member);
        return;
      }
      this.#host.failed(member, error);
      if (this.#linked.has(member)) this.#soon(member, SYNC_RETRY_MS);
    } finally {
      this.#syncing.delete(member);
    }
  }

  async #pullAll(member: MemberId): Promise<"same" | WholeTable<V>> {
    const definitions: Definition<V>[] = [];
    let isStale = false;
    const digest = this.#digest();
    let after = "";
    do {
      const payload: SyncRequest = { digest, after, stale: this.#host.isStale() };
      const how = { payload, timeoutMs: SYNC_TIMEOUT_MS };
      const answer = await ask(this.#base.rpc, this.#kind.sync, member, how);
      if (answer.same) return "same";
      definitions.push(...answer.definitions);
      isStale ||= answer.stale === true;
      after = answer.next;
    } while (after !== "" && !this.#closed);
    return { definitions, isStale };
  }

  #answer({ digest, after, stale = false }: SyncRequest): unknown {
    const { table } = this.#host;
    const same = after === "" && digest === this.#digest();
    if (same) return { same, definitions: [], next: "" };
    // A stale table could resurrect deleted definitions on the caller. Serve it only if the caller
    // is stale too.
    const isStale = this.#host.isStale();
    if (isStale && !stale) {
      throw new RpcError("busy", "away for too long, must hear from others first");
    }
    const { definitions, more } = table.page(after, SYNC_PAGE_MAX);
    const page = this.#portion(definitions, 0);
    const isCut = more || page.length < definitions.length;
    return {
      same,
      definitions: page.map(this.#kind.encode),
      next: isCut ? (page.at(-1)?.key ?? "") : "",
      ...(isStale ? { stale: true } : {}),
    } satisfies Record<Exclude<keyof SyncAnswer<V>, "stale">, unknown>;
  }

  /** Returns as many definitions from index `from` as fit in one call, but at least one. */
  #portion(definitions: readonly Definition<V>[], from: number): readonly Definition<V>[] {
    let bytes = 0;
    let to = from;
    while (to < definitions.length && to - from < SYNC_PAGE_MAX) {
      const next = definitions[to];
      if (next === undefined) break;
      bytes += encodePayload(this.#kind.encode(next)).length;
      if (to > from && bytes > SYNC_PAGE_BYTES) break;
      to++;
    }
    return definitions.slice(from, to);
  }

  async #giveBack(member: MemberId, theirs: readonly Definition<V>[]): Promise<void> {
    const known = new Map(theirs.map(({ key, version }) => [key, version]));
    const missing = [...this.#host.table.all()].filter(({ key, version }) => {
      const other = known.get(key);
      return other === undefined || !Bun.deepEquals(other, version);
    });
    this.#host.count("digest_differences");
    for (let at = 0; at < missing.length; ) {
      const portion = this.#portion(missing, at);
      await this.#host.push(member, portion);
      at += portion.length;
    }
  }
}
