/**
 * Remembers the names of an alert node's alerts from before its script was changed.
 *
 * Saved states show which open alerts have earlier names. An alert that began after the last save, before the process was killed,
 * is known to its topic alone: it is looked up there by these names when data of its group comes.
 */

import type { AlertNames } from "./alert-events.ts";

/** Changes of a script that an open alert may outlast without data. */
const EARLIER_MAX = 4;

export class EarlierNames {
  #all: readonly AlertNames[] = [];

  [Symbol.iterator](): Iterator<AlertNames> {
    return this.#all[Symbol.iterator]();
  }

  /** `now`: those of the script that runs. */
  take(earlier: readonly AlertNames[], now: AlertNames): void {
    this.#all = earlier
      .filter((names) => names.some((name, i) => name !== now[i]))
      .slice(-EARLIER_MAX);
  }

  /** Forgets names under which nothing is open. */
  keep(isUsed: (names: AlertNames) => boolean): readonly AlertNames[] {
    this.#all = this.#all.filter(isUsed);
    return this.#all;
  }
}

/**
 * Finds for each alert node of a changed script the earlier one that it continues: the one with the same ID and topic, else, when
 * the number of nodes is the same, the first one that is left.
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
