/** Property tests with a fixed seed. `./scripts/test --soak` runs them with new seeds. */

import * as fc from "fast-check";
import { FIRST_SEED } from "./seeds.ts";
import { IS_DEFAULT_TIER } from "./tier.ts";

fc.configureGlobal({ seed: FIRST_SEED });

/** The default tier makes a fifth of the runs, and the slow tier all of them. */
function assert(property, parameters: { numRuns?: number } = {}) {
  const { numRuns = 100 } = parameters;
  return fc.assert(property, {
    ...parameters,
    numRuns: Math.ceil(numRuns / (IS_DEFAULT_TIER ? 5 : 1)),
  });
}

/** `assertEveryRun` is for tests that count how many runs have reached a case. */
export default { ...fc, assert, assertEveryRun: fc.assert };
