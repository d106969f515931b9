/**
 * Collects what must reach the disk, and knows which published events are safe.
 *
 * Writes are collected between flushes; an event that is settled before its row was written needs no row at all. An event is
 * *safe* when its row is on disk, another owner holds it, or it is settled. `settled()` waits per generation: closing one and
 * asking whether all events up to it are safe.
 *
 * Writes that the disk refuses are kept here until `retry`: a row that is missing would cost an alert after a crash, and one
 * that is not removed would send it again.
 */

import type { AlertEvent } from "#alert/event.ts";
import { type Level, OK } from "#alert/level.ts";
import { ROWS_COLLECTED_MAX } from "../limits.ts";
import type { PendingAlert } from "../ports.ts";
import type { CompletionRow } from "./completions.ts";
import type { Held } from "./pending-event.ts";

/** A row of the store to be put or removed. */
export type StoredWrite =
  | ({ readonly kind: "put-pending"; readonly key: string } & PendingAlert)
  | { readonly kind: "remove-pending"; readonly key: string }
  | { readonly kind: "put-completions"; readonly row: CompletionRow }
  | { readonly kind: "remove-completions"; readonly topic: string; readonly id: string };

/** The result of a commit. `refused`: none of its rows is on disk. `in doubt`: they may be on disk or not. */
export type WriteEnd = "stored" | "refused" | "in doubt";

interface Commit {
  /** By row; without those that later ones have made needless. */
  readonly writes: Map<string, StoredWrite>;
  /** The events whose rows this write puts, by row. */
  readonly events: ReadonlyMap<string, Held>;
}

export class Journal {
  readonly #boot: string;
  readonly #levelBefore: (event: AlertEvent) => Level;
  #rows = 0;
  #writes = new Map<string, StoredWrite>();
  /** Some of `#writes` must not wait. Removals of events' rows may, until `releaseRemovals`. */
  #isUrgent = false;
  /** A change of level is among `#writes`. Its row belongs in one commit with its state. */
  #hasChange = false;
  /** Completions that other members know, too; kept back to be written together. */
  readonly #shared = new Map<string, StoredWrite>();
  /** Events whose rows are among `#writes`, by row. */
  #unwritten = new Map<string, Held>();
  /** Written but not yet durable, by commit number. */
  readonly #committing = new Map<number, Commit>();
  /** The number of these commits that put rows of events. */
  #eventCommits = 0;
  /** Writes that the disk did not take, by row, and the events among them. */
  readonly #refused = new Map<string, StoredWrite>();
  readonly #refusedEvents = new Map<string, Held>();
  #generation = 1;
  /** Unsafe events per generation. */
  readonly #unsafe = new Map<number, number>();

  /** `levelBefore`: see `CorePorts`. */
  constructor(boot: string, levelBefore: (event: AlertEvent) => Level = () => OK) {
    this.#boot = boot;
    this.#levelBefore = levelBefore;
  }

  /** A published event that `settled()` has to wait for. */
  expect(held: Held): void {
    held.unsafe = this.#generation;
    this.#unsafe.set(this.#generation, (this.#unsafe.get(this.#generation) ?? 0) + 1);
  }

  markSafe(held: Held): void {
    const generation = held.unsafe;
    if (generation === 0) return;
    held.unsafe = 0;
    const left = (this.#unsafe.get(generation) ?? 1) - 1;
    if (left === 0) this.#unsafe.delete(generation);
    else this.#unsafe.set(generation, left);
  }

  /** Starts a new generation; returns the one just closed. */
  closeGeneration(): number {
    return this.#generation++;
  }

  /** Are all events of this generation and the earlier ones safe? */
  isSafe(generation: number): boolean {
    for (const open of this.#unsafe.keys()) if (open <= generation) return false;
    return true;
  }

  /** Gives a held event its row on disk, under a key that no other start of a member uses. */
  putPending(held: Held): void {
    if (held.row !== "") return;
    const { event, local } = held;
    const before = this.#levelBefore(event);
    if (before !== event.level) this.#hasChange = true;
    const key = `${this.#boot} ${++this.#rows}`;
    held.row = key;
    const kind = "put-pending";
    // After a crash no others are asked: a silence may have kept the event from them that is over by then.
    const left = held.works.map((work) => work.handler);
    const isForAll = left.length === 0;
    this.#write(
      key,
      isForAll ? { kind, key, event, local, before } : { kind, key, event, local, before, left },
    );
    this.#unwritten.set(key, held);
  }

  /** Was the event found on disk? */
  isOfEarlierStart({ row }: Held): boolean {
    return row !== "" && !row.startsWith(`${this.#boot} `);
  }

  /** Some handlers of the event are finished: after a crash they must not send it again. */
  updatePending(held: Held): void {
    if (held.row === "") return;
    const { event, local, row: key } = held;
    const before = this.#levelBefore(event);
    const left = held.works.length > 0 ? held.works.map((work) => work.handler) : held.owed;
    this.#write(key, { kind: "put-pending", key, event, local, before, left });
    this.#unwritten.set(key, held);
  }

  removePending(held: Held): void {
    const { row } = held;
    if (row === "") return;
    held.row = "";
    this.#unwritten.delete(row);
    this.#writes.delete(row);
    if (this.#refused.size + this.#refusedEvents.size > 0) {
      this.#refusedEvents.delete(row);
      this.#refused.delete(row);
    }
    if (held.isStored || this.#isCommitting(row)) this.removeRow(row);
  }

  #isCommitting(row: string): boolean {
    for (const { events } of this.#committing.values()) if (events.has(row)) return true;
    return false;
  }

  /** Removes a row that an earlier start wrote. */
  removeRow(key: string): void {
    this.#write(key, { kind: "remove-pending", key });
  }

  /** Shared completions are written only after `releaseShared`, unless the same ones are to be written anyway. */
  putCompletions(row: CompletionRow, isShared: boolean): void {
    const key = completionsKey(row.topic, row.id);
    const write = { kind: "put-completions", row } as const;
    if (isShared && !this.#writes.has(key)) {
      this.#shared.set(key, write);
      return;
    }
    this.#shared.delete(key);
    this.#write(key, write);
  }

  removeCompletions(topic: string, id: string): void {
    const key = completionsKey(topic, id);
    this.#shared.delete(key);
    this.#write(key, { kind: "remove-completions", topic, id });
  }

  /** The number of rows that are kept back, to be written together. */
  get shared(): number {
    return this.#shared.size;
  }

  /** Completions that were kept back are written now. */
  releaseShared(): void {
    for (const [key, write] of this.#shared) this.#write(key, write);
    this.#shared.clear();
  }

  /**
   * Is it worth collecting more? While events are being written, others are settled that need no row then. What only removes
   * rows takes its time, and holds up no event.
   */
  get isCollecting(): boolean {
    return this.#eventCommits > 0 && !this.#hasChange && this.#writes.size < ROWS_COLLECTED_MAX;
  }

  /** Are only removals of events' rows collected, which wait for more? */
  get holdsRemovals(): boolean {
    return !this.#isUrgent && this.#writes.size > 0;
  }

  /** Makes the collected removals due. */
  releaseRemovals(): void {
    this.#isUrgent = true;
  }

  /** The collected writes, to be committed together under this number; `undefined` when there are none. */
  take(number: number): readonly StoredWrite[] | undefined {
    this.#isUrgent = false;
    this.#hasChange = false;
    if (this.#writes.size === 0) return undefined;
    const writes = [...this.#writes.values()];
    this.#committing.set(number, { writes: this.#writes, events: this.#unwritten });
    if (this.#unwritten.size > 0) this.#eventCommits++;
    this.#writes = new Map();
    this.#unwritten = new Map();
    return writes;
  }

  /** Events whose rows a commit puts. */
  eventsOf(number: number): readonly Held[] {
    const events = this.#committing.get(number)?.events;
    return events === undefined || events.size === 0 ? [] : [...events.values()];
  }

  /**
   * The commit ended. Returns the first generation with an event that it should have made safe; `undefined` when there is
   * none.
   */
  written(number: number, end: WriteEnd): number | undefined {
    const commit = this.#committing.get(number);
    this.#committing.delete(number);
    if (commit === undefined) return undefined;
    if (commit.events.size > 0) this.#eventCommits--;
    if (end !== "stored") {
      const later = [...this.#committing].flatMap(([n, { writes }]) =>
        n > number ? [writes] : [],
      );
      return this.#keepRefused(commit, end, later);
    }
    for (const held of commit.events.values()) {
      held.isStored = true;
      this.markSafe(held);
    }
    return undefined;
  }

  /** Is there anything that the disk did not take? */
  get hasRefused(): boolean {
    return this.#refused.size > 0;
  }

  /** Writes that were refused are tried again. */
  retry(): void {
    this.#isUrgent = true;
    for (const [key, write] of this.#refused) this.#writes.set(key, write);
    for (const [key, held] of this.#refusedEvents) this.#unwritten.set(key, held);
    this.#refused.clear();
    this.#refusedEvents.clear();
  }

  #write(key: string, write: StoredWrite): void {
    if (this.hasRefused) this.#refused.delete(key);
    if (write.kind !== "remove-pending") this.#isUrgent = true;
    this.#writes.set(key, write);
  }

  /** `later`: what was written after it and has not ended. */
  #keepRefused(
    { events, writes }: Commit,
    end: WriteEnd,
    later: readonly Map<string, StoredWrite>[],
  ): number | undefined {
    for (const [key, write] of writes) {
      const newer = [...later, this.#writes, this.#refused].filter((others) => others.has(key));
      const [next] = newer;
      if (next === undefined) this.#refused.set(key, write);
      else if (newer.length === 1 && next.get(key)?.kind === "remove-pending") {
        // A row that never came to disk need not be removed.
        const isAbsent = end === "refused" && events.get(key)?.isStored === false;
        if (isAbsent && !this.#isCommitting(key)) next.delete(key);
      }
    }
    let first: number | undefined;
    for (const [key, held] of events) {
      if (end === "in doubt") held.isStored = true;
      if (held.row !== "") this.#refusedEvents.set(key, held);
      if (held.unsafe !== 0) first = Math.min(first ?? held.unsafe, held.unsafe);
    }
    return first;
  }
}

/** Orders keys of events' rows as the events were taken in. */
export function compareRows(a: string, b: string): number {
  const [bootA = "", numberA] = a.split(" ");
  const [bootB = "", numberB] = b.split(" ");
  // Starts are numbered, too, in hexadecimal digits.
  const byBoot = bootA.length - bootB.length || (bootA < bootB ? -1 : bootA > bootB ? 1 : 0);
  return byBoot || Number(numberA) - Number(numberB);
}

function completionsKey(topic: string, id: string): string {
  return `completions ${JSON.stringify([topic, id])}`;
}
