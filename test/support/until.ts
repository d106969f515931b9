/** How tests wait. */

export { HANG_MS } from "#scripts/lab/time-limits.ts";
export { found, until } from "#scripts/lab/until.ts";

/**
 * Gives unwanted events time to arrive before a test asserts that there were none. Use it only if
 * no later event can serve as a barrier, for example while the process under test is stopped.
 */
export function quietPeriod(ms: number): Promise<void> {
  return Bun.sleep(ms);
}
