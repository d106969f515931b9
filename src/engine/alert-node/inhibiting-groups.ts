/**
 * The groups of one alert node that inhibit other alerts. A group inhibits while its level is not
 * OK. Inhibition is derived from levels, and is never restored from a snapshot.
 *
 * Tasks process a backlog independently, so an alert can be resolved before another task has seen
 * the points from the time when it was firing. That period therefore still inhibits for a while.
 */

import { dataTimeOf, type EventState } from "#alert/event.ts";
import { type Level, OK } from "#alert/level.ts";
import type { Clock } from "#lib/clock.ts";
import { NS_PER_MS } from "#lib/time.ts";
import { INHIBITION_BACKLOG_MS, RESTORED_INHIBITION_MS } from "../limits.ts";
import type { AlertGroup } from "./alert-history.ts";
import type { Inhibitors, InhibitRule, Period } from "./inhibitors.ts";

export class InhibitingGroups {
  readonly #rules: readonly InhibitRule[];
  readonly #inhibitors: Inhibitors;
  readonly #active = new Set<AlertGroup>();
  /** Alerts that fire in the topics but have no group yet, with their tags. */
  readonly #restored = new Map<string, NonNullable<EventState["tags"]>>();

  readonly #clock: Clock;
  /** The functions that remove the periods of resolved alerts. */
  readonly #periods = new Set<() => void>();

  constructor(rules: readonly InhibitRule[], inhibitors: Inhibitors, clock: Clock) {
    this.#clock = clock;
    this.#rules = rules;
    this.#inhibitors = inhibitors;
  }

  /** Call whenever the level of a group may have changed. */
  follow(known: AlertGroup, level: Level = known.level): void {
    const active = level !== OK;
    if (this.#active.has(known) === active) return;
    this.#set(active, (key) => known.group.series.tag(key));
    if (active) this.#active.add(known);
    else this.#active.delete(known);
  }

  /**
   * Restores the inhibition of an alert that began after the last snapshot, until its group gets a
   * point.
   */
  restore(state: EventState): void {
    const { duration, id, level, tags = {} } = state;
    if (level === OK) {
      const toMs = dataTimeOf(state).ms;
      const period = { fromMs: toMs - Number(duration) / NS_PER_MS, toMs };
      this.#addPeriod((key) => tags[key], period, RESTORED_INHIBITION_MS);
      return;
    }
    if (this.#restored.has(id)) return;
    this.#restored.set(id, tags);
    this.#set(true, (key) => tags[key]);
  }

  /** Call when the group's alert is resolved by a point with this time. */
  resolved({ firstMs, group }: AlertGroup, toMs: number): void {
    const period = { fromMs: firstMs, toMs };
    this.#addPeriod((key) => group.series.tag(key), period, INHIBITION_BACKLOG_MS);
  }

  /** Call when a restored group was firing, and its topic has a later state with this time. */
  outdated({ firstMs, group }: AlertGroup, toMs: number): void {
    const period = { fromMs: firstMs, toMs };
    this.#addPeriod((key) => group.series.tag(key), period, RESTORED_INHIBITION_MS);
  }

  /** Drops a restored inhibition, once the alert's group tracks it. */
  release(id: string): void {
    const tags = this.#restored.get(id);
    if (this.#restored.delete(id)) this.#set(false, (key) => tags?.[key]);
  }

  releaseAll(): void {
    for (const id of this.#restored.keys()) this.release(id);
  }

  #addPeriod(tag: (key: string) => string | undefined, period: Period, keptMs: number): void {
    const removers = this.#rules.map((rule) => this.#inhibitors.addPeriod(rule, tag, period));
    const remove = (): void => {
      cancel();
      this.#periods.delete(remove);
      for (const one of removers) one();
    };
    const cancel = this.#clock.after(keptMs, remove);
    this.#periods.add(remove);
  }

  #set(active: boolean, tag: (key: string) => string | undefined): void {
    for (const rule of this.#rules) {
      if (active) this.#inhibitors.activate(rule, tag);
      else this.#inhibitors.deactivate(rule, tag);
    }
  }

  clear(): void {
    this.releaseAll();
    for (const remove of this.#periods) remove();
    for (const known of this.#active) this.follow(known, OK);
  }
}
