/**
 * Versions of a record: an edit holds from its moment on, so it changes nothing of the past. Earlier versions are kept for a
 * year.
 */

import { ONCALL_PAST_KEPT_MS, ONCALL_VERSIONS_MAX } from "#alert/limits.ts";

/** The last one holds from its moment on, each other one until the next. In the order of their moments. */
export type Versions<T> = readonly Version<T>[];

export interface Version<T> {
  /** By the wall clock of the member that made it, ms. */
  readonly since: number;
  /** Absent: it was deleted. */
  readonly value?: T;
}

export interface Held<T> {
  readonly value: T | undefined;
  readonly until: number;
}

export function heldAt<T>(versions: Versions<T>, ms: number): Held<T> {
  const at = versions.findLastIndex(({ since }) => since <= ms);
  const until = versions[at + 1]?.since ?? Number.POSITIVE_INFINITY;
  return { value: versions[at]?.value, until };
}

/** Clocks of members differ: an edit never holds before the one that it changes. */
export function nextMoment<T>(versions: Versions<T>, nowMs: number): number {
  return Math.max(nowMs, versions.at(-1)?.since ?? 0);
}

/** The versions that are kept when another one holds from a moment on. */
export function pastAt<T>(versions: Versions<T>, since: number): Versions<T> {
  const before = versions.filter((version) => version.since < since);
  const oldest = since - ONCALL_PAST_KEPT_MS;
  const kept = before.filter((_, i) => (before[i + 1]?.since ?? since) > oldest);
  return kept.slice(-ONCALL_VERSIONS_MAX);
}
