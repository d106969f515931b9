/**
 * Forgets groups that are gone: hosts and containers that never come back would fill the memory.
 *
 * The groups of all tasks are looked at once a minute. For this, points only leave a mark in their group. A task ages only when
 * it gets messages: one that runs once a day ages by a minute a day, and when all senders are cut off, no group ages. A group is
 * over when it was silent for many times its own longest gap, and for longer than any time that the script names. The number of
 * silent groups that may still come back is limited: the longest silent ones go first, and none stays when memory is short.
 * Groups that a node needs (an open alert) stay.
 */

import { type Cancel, type Clock, everyInStep } from "#lib/clock.ts";
import type { Group } from "#model/group.ts";
import {
  EXPIRY_SLICE_GROUPS,
  LOOK_MS,
  SILENT_GAPS,
  SILENT_GROUPS_MAX,
  SILENT_LOOKS_MIN,
  SILENT_LOOKS_SOON,
  SILENT_LOOKS_UNKNOWN,
} from "../limits.ts";
import type { TaskTicks } from "./group-expiry.ts";

/** A task as seen from here. */
export interface AgingTask {
  readonly ticks: TaskTicks;
  /** Longest silence that its script speaks of, ms. */
  readonly patienceMs: number;
  /** Number of its groups. */
  readonly groups: number;
  /** Points and batches that it was given. */
  readonly given: number;
  /** Groups that may be forgotten. */
  mortal(): Iterable<Group>;
  /** Forgets those that are still over when the message under way has passed, and that no node needs. */
  forget(groups: readonly Group[], isOver: (group: Group) => boolean): void;
}

export interface SilentGroupsOptions {
  readonly clock: Clock;
  tasks(): Iterable<AgingTask>;
  /** Is memory short? */
  isShort(): boolean;
  /** After each look. */
  looked(): void;
}

export class SilentGroups {
  readonly #options: SilentGroupsOptions;
  readonly #stop: Cancel;
  /** The number of messages that each task had received at the last look. */
  readonly #given = new WeakMap<AgingTask, number>();
  #walk: Generator<undefined> | undefined;
  /** Looks of silence that are too many, since there are too many silent groups. */
  #cut = Number.POSITIVE_INFINITY;

  constructor(options: SilentGroupsOptions) {
    this.#options = options;
    this.#stop = everyInStep(options.clock, LOOK_MS, () => this.#look());
  }

  close(): void {
    this.#stop();
    this.#walk = undefined;
  }

  #look(): void {
    if (this.#walk !== undefined) return;
    this.#walk = this.#walkAll();
    this.#goOn();
  }

  #goOn(): void {
    if (this.#walk === undefined) return;
    if (this.#walk.next().done === true) this.#walk = undefined;
    else this.#options.clock.after(0, () => this.#goOn());
  }

  /** Yields where others have a turn. */
  *#walkAll(): Generator<undefined> {
    /** Groups by looks of silence. */
    const silent = new Map<number, number>();
    let steps = 0;
    const cut = this.#options.isShort() ? 0 : this.#cut;
    for (const task of this.#options.tasks()) {
      if (++steps % EXPIRY_SLICE_GROUPS === 0) yield undefined;
      if (task.groups === 0 || !this.#hasWorked(task)) continue;
      const { ticks } = task;
      const patience = Math.ceil(task.patienceMs / LOOK_MS);
      const isOver = (group: Group): boolean => {
        const silence = ticks.now - group.seen - patience;
        if (silence > longestOf(group)) return true;
        return silence > cut && silence > soonestOf(group);
      };
      let over: Group[] = [];
      for (const group of task.mortal()) {
        if (++steps % EXPIRY_SLICE_GROUPS === 0) {
          task.forget(over, isOver);
          over = [];
          yield undefined;
        }
        learn(group);
        const silence = ticks.now - group.seen - patience;
        if (silence <= SILENT_LOOKS_SOON) continue;
        if (isOver(group)) over.push(group);
        else if (silence > soonestOf(group)) silent.set(silence, (silent.get(silence) ?? 0) + 1);
      }
      task.forget(over, isOver);
      ticks.now++;
    }
    this.#cut = cutOf(silent);
    this.#options.looked();
  }

  #hasWorked(task: AgingTask): boolean {
    const { given } = task;
    if ((this.#given.get(task) ?? 0) === given) return false;
    this.#given.set(task, given);
    return true;
  }
}

/** Keeps the longest gap between two messages in mind, and forgets it bit by bit. */
function learn(group: Group): void {
  const { seen, known, gap } = group;
  if (seen === known) return;
  group.known = seen;
  if (known >= 0) group.gap = Math.max(seen - known, gap - Math.ceil(gap / 32));
}

/** Looks of silence after which a group is over in any case. */
function longestOf({ gap }: Group): number {
  return gap === 0 ? SILENT_LOOKS_UNKNOWN : Math.max(SILENT_LOOKS_MIN, gap * SILENT_GAPS);
}

/** The same where there are too many silent ones. */
function soonestOf({ gap }: Group): number {
  return SILENT_LOOKS_SOON * Math.max(1, gap);
}

/** The silence beyond which groups have to go so that `SILENT_GROUPS_MAX` are left. */
function cutOf(silent: ReadonlyMap<number, number>): number {
  let left = 0;
  for (const [silence, groups] of [...silent].sort(([a], [b]) => a - b)) {
    left += groups;
    if (left > SILENT_GROUPS_MAX) return silence;
  }
  return Number.POSITIVE_INFINITY;
}
