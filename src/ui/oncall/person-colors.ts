/** Gives each person a color and initials, which are the same on every page and in every browser. */

import type { Person } from "#api/oncall.ts";

/** OKLCH hues, evenly spaced around the red of a gap. */
const HUES = [50, 230, 140, 320, 185, 95, 275, 5] as const;

const huesByList = new WeakMap<readonly Pick<Person, "id">[], ReadonlyMap<string, number>>();

/**
 * The ID selects the hue, so that it rarely changes when others join or leave. A person whose hue
 * is taken gets the next free one, so two people share a hue only when all are in use.
 */
function assignHues(people: readonly Pick<Person, "id">[]): ReadonlyMap<string, number> {
  const hues = new Map<string, number>();
  const taken = new Set<number>();
  for (const id of people.map((one) => one.id).sort()) {
    if (taken.size === HUES.length) taken.clear();
    let slot = [...id].reduce((hash, char) => (hash * 31 + (char.codePointAt(0) ?? 0)) % 9973, 0);
    while (taken.has(slot % HUES.length)) slot++;
    taken.add(slot % HUES.length);
    hues.set(id, HUES[slot % HUES.length] ?? 0);
  }
  return hues;
}

/** The CSS variables of the class `tinted`. `people` is everybody. A deleted person is gray. */
export function tintOf(people: readonly Pick<Person, "id">[], id: string): Record<string, number> {
  const hues = huesByList.get(people) ?? assignHues(people);
  huesByList.set(people, hues);
  const hue = hues.get(id);
  return hue === undefined ? { "--chroma": 0 } : { "--hue": hue };
}

/** Such as `AB` for Anna Berg, and `An` for Anna. */
export function initialsOf(name: string): string {
  const words = (name.match(/[\p{L}\p{N}]+/gu) ?? []).map((word) => [...word]);
  const [first = "?", second = ""] = words[0] ?? [];
  return (
    first.toUpperCase() + (words.length > 1 ? (words.at(-1)?.[0] ?? "").toUpperCase() : second)
  );
}
