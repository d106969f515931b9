/**
 * The groups of one alert node that inhibit other alerts. A group inhibits exactly while its level
 * is not OK; nothing about inhibition is restored from a snapshot.
 */

import type { EventState } from "#alert/event.ts";
import { type Level, OK } from "#alert/level.ts";
import type { AlertGroup } from "./alert-history.ts";
import type { Inhibitors, InhibitRule } from "./inhibitors.ts";

export class InhibitingGroups {
  readonly #rules: readonly InhibitRule[];
  readonly #inhibitors: Inhibitors;
  readonly #active = new Set<AlertGroup>();
  /** Alerts that fire in the topics but have no group yet, with their tags. */
  readonly #restored = new Map<string, NonNullable<EventState["tags"]>>();

  constructor(rules: readonly InhibitRule[], inhibitors: Inhibitors) {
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
  restore({ id, tags = {} }: EventState): void {
    if (this.#restored.has(id)) return;
    this.#restored.set(id, tags);
    this.#set(true, (key) => tags[key]);
  }

  /** Drops a restored inhibition, once the alert's group tracks it. */
  release(id: string): void {
    const tags = this.#restored.get(id);
    if (this.#restored.delete(id)) this.#set(false, (key) => tags?.[key]);
  }

  releaseAll(): void {
    for (const id of this.#restored.keys()) this.release(id);
  }

  #set(active: boolean, tag: (key: string) => string | undefined): void {
    for (const rule of this.#rules) {
      if (active) this.#inhibitors.activate(rule, tag);
      else this.#inhibitors.deactivate(rule, tag);
    }
  }

  clear(): void {
    this.releaseAll();
    for (const known of this.#active) this.follow(known, OK);
  }
}
