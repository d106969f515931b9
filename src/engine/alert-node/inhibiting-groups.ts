/** The groups of one alert node that hold back alerts of other nodes, until they are OK again, end, or the task stops. */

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

  set(known: AlertGroup, active: boolean): void {
    if (known.inhibits === active) return;
    known.inhibits = active;
    const tag = (key: string): string | undefined => known.group.series.tag(key);
    for (const rule of this.#rules) {
      if (active) this.#inhibitors.activate(rule, tag);
      else this.#inhibitors.deactivate(rule, tag);
    }
    if (active) this.#active.add(known);
    else this.#active.delete(known);
  }

  clear(): void {
    for (const known of this.#active) this.set(known, false);
  }
}
