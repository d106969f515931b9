/**
 * A table of definitions that every member holds: a last-writer-wins register per key.
 *
 * Versions are (counter, member ID), so every member resolves concurrent edits alike. Deleting leaves a tombstone. The owner of
 * a table knows what its definitions mean. Pure; nothing here carries out or stores.
 */

import { digestOf } from "#delivery/ownership/owners/ranking.ts";
import { compareBytes } from "#lib/formats/json.ts";
import type { MemberId } from "../../ports.ts";

export interface Version {
  /** 0 = offered to a cluster that was joined: every edit made there wins. */
  readonly counter: number;
  readonly member: MemberId;
}

export interface Definition<V> {
  /** In memory, on disk and in pages. */
  readonly key: string;
  /** `null` = deleted. */
  readonly value: V | null;
  readonly version: Version;
  /** When it was edited, wall-clock ms; only decides when a tombstone is forgotten. */
  readonly at: number;
}

export type MergeResult<V> =
  /** Taken; `before` is what it replaced. */
  | { readonly kind: "taken"; readonly before: Definition<V> | undefined }
  /** Ours is the same or newer. */
  | { readonly kind: "kept" }
  /** A tombstone of the cluster met a definition that this member brought along: it lives, with a new version. */
  | { readonly kind: "revived"; readonly now: Definition<V> };

/** Where the counters of versions come from. */
export interface VersionClock {
  /** Larger than all it gave before. */
  next(): number;
  /** Another member or an earlier start gave this one. */
  heard(counter: number): void;
}

/** Counts edits: of two, the one that was made with more of them in sight wins. */
class EditCounter implements VersionClock {
  #last = 0;

  next(): number {
    return ++this.#last;
  }

  heard(counter: number): void {
    this.#last = Math.max(this.#last, counter);
  }
}

export class DefinitionTable<V> {
  readonly #self: () => MemberId;
  readonly #clock: VersionClock;
  readonly #definitions = new Map<string, Definition<V>>();
  #digest = 0n;
  /** All keys in their order; made when a page is asked for. */
  #keys: readonly string[] | undefined;

  constructor(self: () => MemberId, clock: VersionClock = new EditCounter()) {
    this.#self = self;
    this.#clock = clock;
  }

  /** Equal for equal tables. */
  get digest(): string {
    return this.#digest.toString(16);
  }

  get size(): number {
    return this.#definitions.size;
  }

  get(key: string): Definition<V> | undefined {
    return this.#definitions.get(key);
  }

  all(): IterableIterator<Definition<V>> {
    return this.#definitions.values();
  }

  /** An edit made here, newer than what it replaces; `take` puts it in force. */
  edit(key: string, value: V | null, at: number): Definition<V> {
    const replaced = this.get(key)?.version.counter ?? 0;
    const counter = Math.max(this.#clock.next(), replaced + 1);
    return { key, value, version: { counter, member: this.#self() }, at };
  }

  /** Something newer may have come since the edit was made. */
  take(edited: Definition<V>): void {
    const known = this.get(edited.key);
    if (known === undefined || compareVersions(known.version, edited.version) < 0) this.put(edited);
  }

  /** Takes a definition of another member if it is newer. */
  merge(other: Definition<V>): MergeResult<V> {
    this.#clock.heard(other.version.counter);
    const mine = this.get(other.key);
    if (mine !== undefined && compareVersions(mine.version, other.version) >= 0) {
      return { kind: "kept" };
    }
    if (other.value === null && mine?.version.counter === 0 && mine.value !== null) {
      const now = this.edit(mine.key, mine.value, mine.at);
      this.put(now);
      return { kind: "revived", now };
    }
    this.put(other);
    return { kind: "taken", before: mine };
  }

  /** Sets without asking; for what is on disk. */
  put(definition: Definition<V>): void {
    const before = this.#definitions.get(definition.key);
    if (before !== undefined) this.#digest ^= hashOf(before);
    else this.#keys = undefined;
    this.#definitions.set(definition.key, definition);
    this.#digest ^= hashOf(definition);
    this.#clock.heard(definition.version.counter);
  }

  drop(definition: Definition<V>): void {
    if (!this.#definitions.delete(definition.key)) return;
    this.#digest ^= hashOf(definition);
    this.#keys = undefined;
  }

  /**
   * This member joined a cluster: what it brings along yields to everything the cluster says, and what it had deleted is
   * none of the cluster's business. Returns the rewritten and the dropped definitions.
   */
  demote(): { readonly changed: readonly Definition<V>[]; readonly dropped: Definition<V>[] } {
    const changed: Definition<V>[] = [];
    const dropped: Definition<V>[] = [];
    for (const definition of [...this.#definitions.values()]) {
      if (definition.value === null) {
        this.drop(definition);
        dropped.push(definition);
        continue;
      }
      const offered = { ...definition, version: { counter: 0, member: this.#self() } };
      this.put(offered);
      changed.push(offered);
    }
    return { changed, dropped };
  }

  /** Up to `max` definitions after a key, in the order of keys; `more`: others follow. */
  page(
    after: string,
    max: number,
  ): { readonly definitions: readonly Definition<V>[]; readonly more: boolean } {
    this.#keys ??= [...this.#definitions.keys()].sort(compareBytes);
    const first = after === "" ? 0 : firstAfter(this.#keys, after);
    const chosen = this.#keys.slice(first, first + max);
    const definitions = chosen.flatMap((key) => this.#definitions.get(key) ?? []);
    return { definitions, more: first + max < this.#keys.length };
  }
}

export function compareVersions(a: Version, b: Version): number {
  return a.counter - b.counter || (a.member === b.member ? 0 : a.member < b.member ? -1 : 1);
}

/** Where the first key is that comes after this one. */
function firstAfter(sorted: readonly string[], after: string): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareBytes(sorted[middle] ?? "", after) > 0) high = middle;
    else low = middle + 1;
  }
  return low;
}

function hashOf<V>({ key, version }: Definition<V>): bigint {
  return digestOf(key, String(version.counter), version.member);
}
