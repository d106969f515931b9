/**
 * Tracks the alerts that inhibit others, across all tasks of an engine.
 *
 * A group with `.inhibit('category', tags…)` is active while it is firing. An event of that
 * category is inhibited if the listed tags match an active group; a missing tag counts as "".
 * Active groups are counted by their tag values, so a check costs one lookup per distinct tag list.
 */

import type { AlertEvent } from "#alert/event.ts";

/** One `.inhibit(category, tags…)`. */
export interface InhibitRule {
  readonly category: string;
  readonly tags: readonly string[];
}

/** A range of data time, in ms. The end is exclusive. */
export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

interface TagList {
  readonly tags: readonly string[];
  /** Joined values → number of active groups. */
  readonly active: Map<string, number>;
  /** Joined values → periods in which a group was active. */
  readonly past: Map<string, Set<Period>>;
}

export class Inhibitors {
  /** Changes whenever an inhibition ends. */
  version = 0;
  readonly #categories = new Map<string, TagList[]>();

  /** Starts an inhibition for a group. Every call must be paired with `deactivate`. */
  activate(rule: InhibitRule, tag: (key: string) => string | undefined): void {
    const list = this.#listOf(rule);
    const key = valuesOf(rule.tags, tag);
    list.active.set(key, (list.active.get(key) ?? 0) + 1);
  }

  deactivate(rule: InhibitRule, tag: (key: string) => string | undefined): void {
    const list = this.#listOf(rule);
    const key = valuesOf(rule.tags, tag);
    const count = (list.active.get(key) ?? 0) - 1;
    if (count > 0) list.active.set(key, count);
    else list.active.delete(key);
    this.version++;
  }

  inhibits({ category, tags }: Pick<AlertEvent, "category" | "tags">): boolean {
    return category !== "" && this.isInhibited(category, (key) => tags[key]);
  }

  /** Inhibits events whose time is in the period. Returns the function that undoes it. */
  addPeriod(
    rule: InhibitRule,
    tag: (key: string) => string | undefined,
    period: Period,
  ): () => void {
    const { past } = this.#listOf(rule);
    const key = valuesOf(rule.tags, tag);
    const periods = past.get(key) ?? new Set();
    past.set(key, periods.add(period));
    return () => {
      if (periods.delete(period) && periods.size === 0) past.delete(key);
    };
  }

  /** Without `timeMs`, only the groups that are active now count. */
  isInhibited(
    category: string,
    tag: (key: string) => string | undefined,
    timeMs = Number.NaN,
  ): boolean {
    const lists = this.#categories.get(category);
    if (lists === undefined) return false;
    return lists.some(({ active, past, tags }) => {
      if (active.size === 0 && past.size === 0) return false;
      const key = valuesOf(tags, tag);
      const contains = ({ fromMs, toMs }: Period): boolean => fromMs <= timeMs && timeMs < toMs;
      return active.has(key) || past.get(key)?.values().some(contains) === true;
    });
  }

  #listOf(rule: InhibitRule): TagList {
    let lists = this.#categories.get(rule.category);
    if (lists === undefined) {
      lists = [];
      this.#categories.set(rule.category, lists);
    }
    const name = JSON.stringify(rule.tags);
    let list = lists.find((known) => JSON.stringify(known.tags) === name);
    if (list === undefined) {
      list = { tags: rule.tags, active: new Map(), past: new Map() };
      lists.push(list);
    }
    return list;
  }
}

function valuesOf(tags: readonly string[], tag: (key: string) => string | undefined): string {
  return JSON.stringify(tags.map((key) => tag(key) ?? ""));
}
