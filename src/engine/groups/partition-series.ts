/**
 * Remembers which part of a divided source each series comes from. When another member takes a part over, the groups of its
 * series are forgotten here: their state would grow old, and their silence would raise alerts.
 */

import type { Group } from "#model/group.ts";
import type { Point } from "#model/point.ts";
import type { Series } from "#model/series.ts";

export class PartSeries {
  /** By part. */
  readonly #series = new Map<number, Set<Series>>();

  /** These points come from the part, which is not 0. */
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

  /** Forgets a part; returns a test for the groups that its series are in. */
  take(part: number): (group: Group) => boolean {
    const series = this.#series.get(part) ?? new Set<Series>();
    this.#series.delete(part);
    // Groups of few nodes are alike, so what is worked out for one sort serves all of it.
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

  /** All series are made anew. */
  clear(): void {
    this.#series.clear();
  }
}

const keyOf = (name: string, tagValues: readonly string[]): string =>
  `${name}\u0000${tagValues.join("\u0000")}`;
