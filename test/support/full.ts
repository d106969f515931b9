/** Selects between a test's CI size and its size under `./scripts/test --full`. */

export const FULL = process.env["KAPACITOR_TEST_FULL"] === "1";

/** The first in CI, the second with `--full`. */
export function sized(share: number, whole: number): number {
  return FULL ? whole : share;
}
