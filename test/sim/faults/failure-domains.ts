/** Where the members of a run are, and what takes all members of a place away at once. */

import type { Random } from "#lib/random.ts";
import type { Fault } from "./plan.ts";

export interface Place {
  /** Members with the same number share a machine. */
  readonly host: number;
  readonly zone: string;
  /** It is of a release without zones until it starts anew. */
  readonly isLate?: true;
}

/** One to three zones with up to three hosts each; at least two hosts, so that one may die. */
export function drawPlaces(random: Random, members: number, isSteady: boolean): readonly Place[] {
  const zones = 1 + random.below(3);
  const hosts = zones === 1 ? 2 + random.below(2) : 1 + random.below(3);
  const isUpgrade = !isSteady && random.below(3) === 0;
  return Array.from({ length: members }, (_, i) => {
    const zone = i % zones;
    const host = zone * 10 + (Math.floor(i / zones) % hosts);
    const isLate = isUpgrade && random.below(2) === 0;
    const name = zones === 1 ? "" : `z${zone}`;
    return { host, zone: name, ...(isLate ? { isLate } : {}) };
  });
}

/** Those of the release without zones are stopped one after the other, and start as today's. */
export function drawUpgrade(random: Random, places: readonly Place[]): readonly Fault[] {
  let at = 1_000;
  return places.flatMap(({ isLate }, target) => {
    if (isLate !== true) return [];
    at += 500 + random.below(4_000);
    return [{ at, kind: "leave" as const, target, other: target, lengthMs: 100, salt: 1 }];
  });
}

export interface Outage {
  readonly of: "host" | "zone";
  readonly faults: readonly Fault[];
}

/** A whole host dies, or a whole zone where there are several: its members fall silent in the same moment. */
export function drawOutage(
  random: Random,
  places: readonly Place[],
  { safetyMs, isForGood }: { readonly safetyMs: number; readonly isForGood: boolean },
): Outage {
  const struck = places[random.below(places.length)];
  const isZone = new Set(places.map(({ zone }) => zone)).size > 1 && random.below(2) === 0;
  const at = 3_000 + random.below(safetyMs - 8_000);
  const lengthMs = isForGood ? safetyMs : 1_000 + random.below(20_000);
  // Of the salt it follows whether a member comes back by itself, and that no disk write is torn.
  const salt = isForGood ? 0x100 : 0x101;
  const faults = places.flatMap(({ host, zone }, target) =>
    (isZone ? zone === struck?.zone : host === struck?.host)
      ? [{ at, kind: "host-down" as const, target, other: target, lengthMs, salt }]
      : [],
  );
  return { of: isZone ? "zone" : "host", faults };
}
