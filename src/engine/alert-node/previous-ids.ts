/**
 * Remembers the ID templates and topics that an alert node had before its script changed.
 *
 * Snapshots record which firing alerts have old names. But an alert that started after the last
 * snapshot and before a crash exists only in its topic, so it is looked up under these old names
 * when its group gets data.
 */

import type { AlertNames } from "./alert-events.ts";

/** Number of script changes that a firing alert can survive without receiving data. */
const EARLIER_MAX = 4;

export class PreviousNames {
  #all: readonly AlertNames[] = [];

  [Symbol.iterator](): Iterator<AlertNames> {
    return this.#all[Symbol.iterator]();
  }

  /**
   * `now` holds the names in the running script. They are excluded, because they are not previous
   * names.
   */
  take(earlier: readonly AlertNames[], now: AlertNames): void {
    this.#all = earlier
      .filter((names) => names.some((name, i) => name !== now[i]))
      .slice(-EARLIER_MAX);
  }

  /** Drops the names that no firing alert uses. */
  keep(isUsed: (names: AlertNames) => boolean): readonly AlertNames[] {
    this.#all = this.#all.filter(isUsed);
    return this.#all;
  }
}

/**
 * Matches each alert node of a changed script to its predecessor, by ID template and topic. If the
 * number of nodes is unchanged, the remaining nodes are matched in order.
 */
export function successors(
  before: readonly AlertNames[],
  now: readonly AlertNames[],
): { readonly had: readonly (AlertNames | undefined)[]; readonly gone: readonly AlertNames[] } {
  const free = new Set(before);
  const take = (names: AlertNames | undefined): AlertNames | undefined => {
    if (names !== undefined) free.delete(names);
    return names;
  };
  const alike = now.map(([id, topic]) =>
    take([...free].find((one) => one[0] === id && one[1] === topic)),
  );
  const isAsMany = before.length === now.length;
  const had = alike.map((names) => names ?? take(isAsMany ? [...free][0] : undefined));
  return { had, gone: [...free] };
}
