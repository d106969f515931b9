/**
 * Preloaded into programs that test shells start, to allow for slow test servers on a busy machine.
 */

import { HANG_MS } from "./until.ts";

const timeout = AbortSignal.timeout.bind(AbortSignal);
AbortSignal.timeout = (ms) => timeout(Math.max(ms, HANG_MS));
