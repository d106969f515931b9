/** Enforces the rate limit of a receiver that accepts surplus requests, and drops them later. */

import type { Outcome } from "#alert/handlers/outcome.ts";
import type { Clock } from "#lib/clock.ts";

export interface Quota {
  readonly requests: number;
  readonly periodMs: number;
}

interface Slot {
  readonly url: string;
  /** Monotonic. */
  readonly freeAtMs: number;
}

/** Keyed by clock, so that simulated members do not share quotas. */
const slotsByClock = new WeakMap<Clock, Set<Slot>>();

/** Sends unless the URL's quota is used up. A request that fails does not count. */
export async function withinQuota(
  clock: Clock,
  { service, url }: { readonly service: string; readonly url: string },
  { periodMs, requests }: Quota,
  send: () => Promise<Outcome>,
): Promise<Outcome> {
  const nowMs = clock.monoMs();
  const slots = slotsByClock.get(clock) ?? new Set<Slot>();
  slotsByClock.set(clock, slots);
  for (const slot of slots) if (slot.freeAtMs <= nowMs) slots.delete(slot);
  const blocking = [...slots].filter((slot) => slot.url === url).at(-requests);
  if (blocking !== undefined) {
    const error = `${service}: the limit of ${requests} messages in ${periodMs / 1000}s is reached`;
    return { kind: "slower", error, afterMs: blocking.freeAtMs - nowMs };
  }
  const slot = { url, freeAtMs: nowMs + periodMs };
  slots.add(slot);
  const outcome = await send();
  if (outcome.kind !== "sent") slots.delete(slot);
  return outcome;
}
