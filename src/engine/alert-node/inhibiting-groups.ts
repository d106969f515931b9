/**
 * The groups of one alert node that inhibit other alerts. A group inhibits exactly while its level
 * is not OK; nothing about inhibition is restored from a snapshot.
 */

import { type Level, OK } from "#alert/level.ts";
import type { AlertGroup } from "./alert-history.ts";
import type { Inhibitors, InhibitRule } from "./inhibitors.ts";

export class InhibitingGroups {
  readonly #rules: readonly InhibitRule[];
  readonly #inhibitors: Inhibitors;
  readonly #active = new Set<AlertGroup>();

  constructor(rules: readonly InhibitRule[], inhibitors: Inhibitors) {
    this.#rules = rules;
    this.#inhibitors = inhibitors;
  }

  /** Call whenever the level of a group may have changed. */
  follow(known: AlertGroup, level: Level = known.level): void {
    const active = level !== OK;
    if (this.#active.has(known) === active) return;
    const tag = (key: string): string | undefined => known.group.series.tag(key);
    for (const rule of this.#rules) {
      if (active) this.#inhibitors.activate(rule, tag);
      else this.#inhibitors.deactivate(rule, tag);
    }
    if (active) this.#active.add(known);
    else this.#active.delete(known);
  }

  clear(): void {
    for (const known of this.#active) this.follow(known, OK);
  }
}
