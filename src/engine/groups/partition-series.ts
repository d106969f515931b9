/**
 * Tracks which partition each series comes from. When another member takes over a partition, its
 * groups are deleted here. Otherwise their state would go stale and trigger no-data alerts.
 */

import type { Group } from "#model/group.ts";
import type { Point } from "#model/point.ts";
import type { Series } from "#model/series.ts";

export class PartitionSeries {
  /** Keyed by partition. */
  readonly #series = new Map<number, Set<Series>>();

  /** Records that the points come from partition `part`, which must not be 0. */
  note(points: readonly Point[], part: number): void {
    for (const { series } of points) {
      if (series.part === part) continue;
      this.#series.get(series.part)?.delete(series);
      series.part = part;
      let known = this.#series.get(part);
      if (known === undefined) {
        known = new Set();
        this.#series.set(part, known);
      }
      known.add(series);
    }
  }

  /** Removes a partition, and returns a predicate that matches the groups of its series. */
  take(part: number): (group: Group) => boolean {
    const series = this.#series.get(part) ?? new Set<Series>();
    this.#series.delete(part);
    // A task has few distinct groupings, so the set of keys is computed once per grouping.
    const sorts = new Map<string, ReadonlySet<string>>();
    return ({ name, dimensions, tagValues }) => {
      const { byName, tagNames } = dimensions;
      const sort = JSON.stringify([byName, ...tagNames]);
      let keys = sorts.get(sort);
      if (keys === undefined) {
        keys = new Set(
          [...series].map((one) => {
            const values = tagNames.map((tag) => one.tag(tag) ?? "");
            return keyOf(byName ? one.name : "", values);
          }),
        );
        sorts.set(sort, keys);
      }
      return keys.has(keyOf(byName ? name : "", tagValues));
    };
  }

  /** Call when the series table is reset. */
  clear(): void {
    this.#series.clear();
  }
}

const keyOf = (name: string, tagValues: readonly string[]): string =>
  `${name}\u0000${tagValues.join("\u0000")}`;
