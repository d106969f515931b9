/** Derives the IDs of files and receivers from the provider's names. */

import type { Named } from "./account.ts";

/** Leaves room for suffixes within an ID, and within the 255 bytes of a file name. */
const SLUG_BYTES_MAX = 36;

export function slugOf(name: string): string {
  const words =
    name
      .normalize("NFC")
      .toLowerCase()
      .match(/[\p{L}\p{N}]+/gu) ?? [];
  let slug = "";
  for (const character of words.join("-")) {
    if (Buffer.byteLength(slug + character) > SLUG_BYTES_MAX) break;
    slug += character;
  }
  return slug.replace(/-$/, "");
}

export function fingerprintOf(key: string): string {
  return Bun.SHA256.hash(key, "hex").slice(0, 8);
}

/** True if an earlier import gave the ID to the item with this fingerprint. */
export type HadId = (id: string, fingerprint: string) => boolean;

/**
 * Returns the IDs by key. New items whose names give the same ID all get a suffix from their key, so
 * that the order in which the provider lists them does not matter.
 */
export function idsOf(items: readonly Named[], hadId: HadId): ReadonlyMap<string, string> {
  const bySlug = Map.groupBy(items, ({ name }) => slugOf(name));
  return new Map(
    [...bySlug].flatMap(([slug, same]) => {
      const owners =
        same.length === 1 ? same : same.filter(({ key }) => hadId(slug, fingerprintOf(key)));
      return same.map(({ key }) => {
        const suffixed = `${slug}_${fingerprintOf(key)}`;
        const isOwner = slug !== "" && owners.length === 1 && owners[0]?.key === key;
        return [key, isOwner && !hadId(suffixed, fingerprintOf(key)) ? slug : suffixed] as const;
      });
    }),
  );
}
