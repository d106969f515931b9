/** Selects between a test's CI size and its size under `./scripts/test --full`. */

import { FULL } from "#scripts/lab/time-limits.ts";

export { FULL };

/** The first in CI, the second with `--full`. */
export function sized(share: number, whole: number): number {
  return FULL ? whole : share;
}
