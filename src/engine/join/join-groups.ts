/**
 * The state of a join: for each group, the incomplete sets that wait for more inputs.
 *
 * Each input has its own group objects, so they are matched by key. With `on`, all groups with the
 * same `on` tags share one timestamp per input, and the less specific points are buffered until
 * every input has passed their time.
 */

import type { DurationNs } from "#lib/int64.ts";
import { compareTime } from "#lib/time.ts";
import { type Group, groupIdOf } from "#model/group.ts";
import { Point } from "#model/point.ts";
import type { FieldType, FieldValue } from "#model/shape.ts";
import type { GroupState } from "../groups/group-state.ts";
import type { GroupTable } from "../groups/group-table.ts";
import { BUFFERED_MESSAGES_MAX } from "../limits.ts";
import type { GroupKeeper, NodeContext } from "../node.ts";
import {
  readTime,
  SnapshotError,
  type SnapshotReader,
  type SnapshotWriter,
  savedList,
  savedNumber,
  savedText,
  savedTuple,
} from "../snapshots/snapshot.ts";
import { type JoinBatch, type Joined, JoinOutput } from "./join-output.ts";

export type JoinFill =
  | { readonly kind: "none" }
  | { readonly kind: "value"; readonly type: FieldType; readonly value: FieldValue };

export interface JoinOptions {
  readonly as: readonly string[];
  readonly delimiter: string;
  readonly on: readonly string[];
  readonly streamName: string;
  readonly tolerance: DurationNs;
  readonly fill: JoinFill;
  readonly deleteAll: boolean;
}

/** The timestamp that an input has reached. Undefined before its first message. */
interface Head {
  ms: number;
  ns: number;
}

/** The join sets for one timestamp, in arrival order. */
interface TimeEntry {
  readonly ms: number;
  readonly ns: number;
  readonly sets: Joined[];
}

/**
 * Groups that share the inputs' timestamps: a single group, or with `on`, all groups with the same
 * `on` tags.
 */
interface Scope {
  readonly key: string;
  /** Number of its groups. */
  groups: number;
  readonly heads: (Head | undefined)[];
  /** The groups that have pending sets. Without `on`, this is always the scope's only group. */
  readonly members: Set<JoinGroup>;
  /** With `on`, the less specific points that may still match a point, in arrival order. */
  readonly matches: Match[];
}

interface Match {
  readonly source: number;
  readonly ms: number;
  readonly ns: number;
  readonly item: Point | JoinBatch;
}

interface JoinGroup {
  readonly out: Group;
  readonly scope: Scope;
  /** In order of time. */
  readonly moments: TimeEntry[];
  /** True after deletion. Another input may still refer to the group. */
  isGone: boolean;
}

/** Number of points in an item. */
function sizeOf(item: Point | JoinBatch | undefined): number {
  return item === undefined ? 0 : item instanceof Point ? 1 : item.points.length;
}

export class JoinGroups implements GroupKeeper {
  readonly #options: JoinOptions;
  readonly #inputs: number;
  readonly #noItems: Readonly<Joined["items"]>;
  /** True without `on`, where each group tracks its own timestamps. */
  readonly #isAlone: boolean;
  readonly #context: NodeContext;
  readonly #output: JoinOutput;
  readonly #byGroup: GroupState<JoinGroup>;
  readonly #groups = new Map<string, JoinGroup>();
  readonly #scopes = new Map<string, Scope>();
  /** Keys of scopes by incoming group, with `on`. */
  readonly #scopeKeys = new WeakMap<Group, string>();
  readonly #outputs: GroupTable;
  #buffered = 0;
  #unfinished: number;

  constructor(options: JoinOptions, context: NodeContext) {
    this.#options = options;
    this.#inputs = context.parents.length;
    this.#noItems = context.parents.map(() => undefined);
    this.#isAlone = options.on.length === 0;
    this.#unfinished = this.#inputs;
    this.#context = context;
    this.#output = new JoinOutput(options, context.out);
    this.#byGroup = context.groupState();
    this.#outputs = context.groupTable();
    // The same group can arrive through several inputs.
    context.gauge("working_cardinality", () => this.#groups.size);
    context.addKeeper(this);
    context.saved({
      save: (out) => this.#save(out),
      load: (saved, from) => this.#load(saved, from),
    });
  }

  /**
   * True if the joined group must be kept, because another input feeds it or a later node needs it.
   */
  needs(group: Group): boolean {
    const known = this.#byGroup.get(group);
    return known !== undefined && known.out !== group && this.#context.isAlive(known.out);
  }

  /** Returns the output group for an input group. */
  outputOf(group: Group): Group {
    return this.#isMatch(group)
      ? this.#outputs.find(group.name, group.dimensions, group.tagValues)
      : this.#groupOf(group).out;
  }

  /** Adds a point or batch from an input. The time is already rounded. */
  add(source: number, group: Group, ms: number, ns: number, item: Point | JoinBatch): void {
    if (this.#isMatch(group)) {
      const scope = this.#scopeOf(group);
      this.#addMatch(scope, { source, ms, ns, item });
      this.#reach(scope, source, ms, ns);
      for (const member of [...scope.members]) this.#emit(member);
      this.#dropPassed(scope);
      return;
    }
    const joinGroup = this.#groupOf(group);
    const { scope } = joinGroup;
    this.#put(joinGroup, source, ms, ns, item);
    this.#reach(scope, source, ms, ns);
    if (this.#isAlone) {
      this.#emit(joinGroup);
      return;
    }
    for (const member of [...scope.members]) this.#emit(member);
    this.#dropPassed(scope);
  }

  /** Advances an input's time for a barrier. */
  advance(source: number, group: Group, ms: number, ns: number): void {
    const scope = this.#isMatch(group) ? this.#scopeOf(group) : this.#groupOf(group).scope;
    this.#reach(scope, source, ms, ns);
    for (const member of [...scope.members]) this.#emit(member);
    this.#dropPassed(scope);
  }

  /** Advances an input's time for a point that a filter dropped. Unknown groups are ignored. */
  reach(source: number, group: Group, ms: number, ns: number): void {
    const isKnown = this.#isMatch(group)
      ? this.#scopes.has(this.#scopeKey(group))
      : this.#groups.has(keyOf(group));
    if (isKnown) this.advance(source, group, ms, ns);
  }

  delete(source: number, group: Group): void {
    if (this.#isMatch(group)) {
      const scope = this.#scopes.get(this.#scopeKey(group));
      if (scope !== undefined) this.#forgetHeads(scope, source);
      return;
    }
    const key = keyOf(group);
    const joinGroup = this.#groups.get(key);
    this.#byGroup.delete(group);
    if (joinGroup === undefined) return;
    const { scope, moments } = joinGroup;
    this.#groups.delete(key);
    joinGroup.isGone = true;
    scope.groups--;
    scope.members.delete(joinGroup);
    for (const { sets } of moments) for (const set of sets) this.#releaseSet(set);
    moments.length = 0;
    this.#forgetHeads(scope, source);
  }

  /** Removes an output group after later nodes have deleted it; see `delete`. */
  forget(out: Group): void {
    this.#outputs.remove(out);
  }

  /** Records that an input has ended. After the last input, all pending sets are emitted. */
  finish(): void {
    if (--this.#unfinished > 0) return;
    for (const group of this.#groups.values()) {
      for (const moment of group.moments.splice(0)) {
        for (const set of moment.sets) {
          this.#releaseSet(set);
          this.#output.emit(group.out, set, moment.ms, moment.ns);
        }
      }
      group.scope.members.delete(group);
    }
    this.#context.out.finish();
  }

  #forgetHeads(scope: Scope, source: number): void {
    if (this.#options.deleteAll) scope.heads.fill(undefined);
    else scope.heads[source] = undefined;
    const kept = scope.matches.filter((match) => match.source !== source);
    for (const match of scope.matches) if (match.source === source) this.#releaseItem(match.item);
    scope.matches.splice(0, scope.matches.length, ...kept);
    if (scope.groups > 0 || kept.length > 0) return;
    // With `on`, the times of the other inputs are still needed.
    const isOver = this.#options.on.length === 0 || scope.heads.every((head) => head === undefined);
    if (isOver) this.#scopes.delete(scope.key);
  }

  /** With `on`: true for groups whose tags are exactly the `on` tags. */
  #isMatch(group: Group): boolean {
    const { on } = this.#options;
    return on.length > 0 && group.dimensions.tagNames.length === on.length;
  }

  #groupOf(group: Group): JoinGroup {
    const known = this.#byGroup.get(group);
    if (known?.isGone === false) return known;
    const key = keyOf(group);
    let joinGroup = this.#groups.get(key);
    if (joinGroup === undefined) {
      const out = this.#outputs.find(group.name, group.dimensions, group.tagValues);
      joinGroup = { out, scope: this.#scopeOf(group), moments: [], isGone: false };
      joinGroup.scope.groups++;
      if (this.#isAlone) joinGroup.scope.members.add(joinGroup);
      this.#groups.set(key, joinGroup);
    }
    return this.#byGroup.set(group, joinGroup);
  }

  #scopeKey(group: Group): string {
    const { on } = this.#options;
    if (on.length === 0) return keyOf(group);
    const known = this.#scopeKeys.get(group);
    if (known !== undefined) return known;
    const { byName, tagNames } = group.dimensions;
    const values = on.map((key) => group.tagValues[tagNames.indexOf(key)] ?? "");
    const key = groupIdOf(group.name, { byName, tagNames: on }, values);
    this.#scopeKeys.set(group, key);
    return key;
  }

  #scopeOf(group: Group): Scope {
    const key = this.#scopeKey(group);
    let scope = this.#scopes.get(key);
    if (scope === undefined) {
      const heads = Array.from({ length: this.#inputs }, () => undefined);
      scope = { key, groups: 0, heads, members: new Set(), matches: [] };
      this.#scopes.set(key, scope);
    }
    return scope;
  }

  #reach(scope: Scope, source: number, ms: number, ns: number): void {
    const head = scope.heads[source];
    if (head === undefined) {
      scope.heads[source] = { ms, ns };
    } else {
      head.ms = ms;
      head.ns = ns;
    }
  }

  /**
   * Puts an item into the first set of its time that has none from this input. A new set also gets
   * the buffered `on` matches.
   */
  #put(group: JoinGroup, source: number, ms: number, ns: number, item: Point | JoinBatch): void {
    const { sets } = this.#entryAt(group, ms, ns);
    let place = 0;
    while (place < sets.length && sets[place]?.items[source] !== undefined) place++;
    let set = sets[place];
    if (set === undefined) {
      set = this.#newSet();
      sets.push(set);
      if (!this.#isAlone) this.#placeMatches(set, group.scope, ms, ns);
    }
    this.#place(set, source, item);
    if (!this.#isAlone) group.scope.members.add(group);
  }

  #placeMatches(set: Joined, { matches }: Scope, ms: number, ns: number): void {
    for (const match of matches) {
      if (match.ms === ms && match.ns === ns) this.#place(set, match.source, match.item);
    }
  }

  /** Adds an `on` match to every pending set of its time, and buffers it for later sets. */
  #addMatch(scope: Scope, match: Match): void {
    this.#count();
    this.#context.buffered.add(sizeOf(match.item));
    scope.matches.push(match);
    for (const member of scope.members) {
      const moment = member.moments.find(({ ms, ns }) => ms === match.ms && ns === match.ns);
      for (const set of moment?.sets ?? []) this.#place(set, match.source, match.item);
    }
  }

  #newSet(): Joined {
    this.#count();
    // Copying an array is compiled inline, whereas `fill` calls into the runtime.
    return { items: this.#noItems.slice(), count: 0 };
  }

  #count(): void {
    if (++this.#buffered > BUFFERED_MESSAGES_MAX)
      throw new Error("too many messages held for the join");
  }

  #place(set: Joined, source: number, item: Point | JoinBatch): void {
    if (set.items[source] !== undefined) return;
    this.#context.buffered.add(sizeOf(item));
    set.items[source] = item;
    set.count++;
  }

  /** Subtracts a set from the buffer counts. */
  #releaseSet(set: Joined): void {
    this.#buffered--;
    for (const item of set.items) this.#context.buffered.release(sizeOf(item));
  }

  #releaseItem(item: Point | JoinBatch): void {
    this.#buffered--;
    this.#context.buffered.release(sizeOf(item));
  }

  #entryAt(group: JoinGroup, ms: number, ns: number): TimeEntry {
    const { moments } = group;
    let at = moments.length;
    while (at > 0) {
      const moment = moments[at - 1] as TimeEntry;
      const order = compareTime(moment.ms, moment.ns, ms, ns);
      if (order === 0) return moment;
      if (order < 0) break;
      at--;
    }
    const moment: TimeEntry = { ms, ns, sets: [] };
    if (at === moments.length) moments.push(moment);
    else moments.splice(at, 0, moment);
    return moment;
  }

  /** Emits the sets that are complete or that all inputs have passed, oldest first. */
  #emit(group: JoinGroup): void {
    const { moments, scope, out } = group;
    for (;;) {
      const [oldest] = moments;
      if (oldest === undefined) break;
      const { ms, ns, sets } = oldest;
      let gone = 0;
      for (const set of sets) {
        if (set.count < this.#inputs && !hasPassed(scope, ms, ns)) break;
        gone++;
        this.#releaseSet(set);
        this.#output.emit(out, set, ms, ns);
      }
      if (gone < sets.length) {
        sets.splice(0, gone);
        break;
      }
      // There is usually one entry, and `shift` calls into the runtime.
      if (moments.length === 1) moments.pop();
      else moments.shift();
    }
    if (moments.length === 0 && !this.#isAlone) scope.members.delete(group);
  }

  /** Drops the buffered `on` matches whose time every input has passed. */
  #dropPassed(scope: Scope): void {
    const { matches } = scope;
    for (;;) {
      const [oldest] = matches;
      if (oldest === undefined || !hasPassed(scope, oldest.ms, oldest.ns)) break;
      matches.shift();
      this.#releaseItem(oldest.item);
    }
  }

  #save(out: SnapshotWriter): unknown {
    const item = (held: Point | JoinBatch | undefined): unknown => {
      if (held === undefined) return null;
      if (held instanceof Point) return [out.point(held)];
      return [held.name, out.group(held.group), out.points(held.points)];
    };
    const scopes = [...this.#scopes.values()].map(({ key, heads, matches }) => [
      key,
      heads.map((head) => head ?? null),
      matches.map((match) => [match.source, match.ms, match.ns, item(match.item)]),
    ]);
    const groups = [...this.#groups].map(([key, { out: group, scope, moments }]) => [
      key,
      out.group(group),
      scope.key,
      moments.map(({ ms, ns, sets }) => [ms, ns, sets.map(({ items }) => items.map(item))]),
    ]);
    return [scopes, groups];
  }

  #load(saved: unknown, from: SnapshotReader): void {
    const [scopes, groups] = savedTuple(saved, 2);
    for (const scope of savedList(scopes)) this.#loadScope(savedTuple(scope, 3), from);
    for (const group of savedList(groups)) this.#loadGroup(savedTuple(group, 4), from);
  }

  #loadScope([savedKey, heads, matches]: readonly unknown[], from: SnapshotReader): void {
    const key = savedText(savedKey);
    const scope: Scope = {
      key,
      groups: 0,
      heads: savedTuple(heads, this.#inputs).map((head) =>
        head === null ? undefined : { ...readTime(head) },
      ),
      members: new Set(),
      matches: [],
    };
    for (const match of savedList(matches)) {
      const [source, ms, ns, held] = savedTuple(match, 4);
      const item = readItem(held, from);
      if (item === undefined) continue;
      const time = { ms: savedNumber(ms), ns: savedNumber(ns) };
      this.#addMatch(scope, { source: savedNumber(source), ...time, item });
    }
    this.#scopes.set(key, scope);
  }

  #loadGroup([key, number, scopeKey, moments]: readonly unknown[], from: SnapshotReader): void {
    const scope = this.#scopes.get(savedText(scopeKey));
    if (scope === undefined) throw new SnapshotError("a join's group has no scope");
    const group: JoinGroup = { out: from.group(number), scope, moments: [], isGone: false };
    scope.groups++;
    for (const moment of savedList(moments)) {
      const [ms, ns, sets] = savedTuple(moment, 3);
      const time = { ms: savedNumber(ms), ns: savedNumber(ns) };
      const read = savedList(sets).map((items) => this.#loadSet(items, from));
      group.moments.push({ ...time, sets: read });
    }
    if (this.#isAlone || group.moments.length > 0) scope.members.add(group);
    this.#groups.set(savedText(key), group);
  }

  #loadSet(items: unknown, from: SnapshotReader): Joined {
    const set = this.#newSet();
    savedTuple(items, this.#inputs).forEach((held, source) => {
      const item = readItem(held, from);
      if (item !== undefined) this.#place(set, source, item);
    });
    return set;
  }
}

/** True if every input has reached a later time. */
function hasPassed({ heads }: Scope, ms: number, ns: number): boolean {
  for (const head of heads) {
    if (head === undefined || compareTime(head.ms, head.ns, ms, ns) <= 0) return false;
  }
  return true;
}

function readItem(saved: unknown, from: SnapshotReader): Point | JoinBatch | undefined {
  if (saved === null) return undefined;
  const parts = savedList(saved);
  if (parts.length === 1) return from.point(parts[0]);
  const [name, group, points] = savedTuple(saved, 3);
  return { name: savedText(name), group: from.group(group), points: from.points(points) };
}

function keyOf(group: Group): string {
  return group.id;
}
