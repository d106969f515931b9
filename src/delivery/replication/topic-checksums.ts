/**
 * 64-bit checksums of a topic's event states, per bucket of event IDs and for the whole topic.
 *
 * A checksum is the XOR of the states' hashes, so it does not depend on order. Checksums are
 * computed on demand, once per full sync, which is cheaper than updating them for every event.
 * Hybrid clock timestamps are excluded, because each producer of an event assigns its own and older
 * releases assign none.
 */

import type { EventState } from "#alert/event.ts";
import { OK } from "#alert/level.ts";
import { millisOf } from "#lib/hybrid-clock.ts";
import { HOUR_MS } from "#lib/time-units.ts";
import { BUCKETS } from "./calls/sync-topic.ts";
import { COMPARED_FOR_MS } from "./limits.ts";

/**
 * True if the event was resolved so long ago that some members may have purged it. Such states are
 * excluded from checksums, and are merged only by a member that still has the alert. The cutoff is
 * rounded to the hour so that members almost always agree on it.
 */
export function isLongResolved({ level, raisedAt, time }: EventState, nowMs: number): boolean {
  if (level !== OK) return false;
  const hour = HOUR_MS;
  const before = Math.floor(nowMs / hour) * hour - COMPARED_FOR_MS;
  return (raisedAt === undefined ? time.ms : millisOf(raisedAt)) < before;
}

/** Returns one checksum per bucket, or an empty string for an empty bucket. */
export function bucketChecksums(states: Iterable<EventState>): readonly string[] {
  const sums = new Map<number, bigint>();
  for (const state of states) {
    const bucket = bucketOf(state.id);
    sums.set(bucket, (sums.get(bucket) ?? 0n) ^ hashOf(state));
  }
  return Array.from({ length: BUCKETS }, (_, bucket) => sums.get(bucket)?.toString(16) ?? "");
}

export function topicChecksum(states: Iterable<EventState>): string {
  let sum = 0n;
  for (const state of states) sum ^= hashOf(state);
  return sum.toString(16);
}

export function bucketOf(id: string): number {
  return Number(Bun.hash.xxHash64(id) % BigInt(BUCKETS));
}

function hashOf({ id, level, time, message, details, duration }: EventState): bigint {
  const texts = [id, level, time.ms, time.ns, message, details, String(duration)];
  return Bun.hash.xxHash64(JSON.stringify(texts));
}
