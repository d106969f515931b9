/** Timeouts that detect hung tests. They depend on the kind of test file that is running. */

import { relative, resolve } from "node:path";

/** True under `./scripts/test --full`. */
export const FULL = process.env["KAPACITOR_TEST_FULL"] === "1";

const UNIT_TEST = /^test\/(?!(bench|docs|e2e|packages|released|sim)\/).*\.test\.ts$/;
const isQuick = !FULL && UNIT_TEST.test(relative(resolve(import.meta.dir, "../.."), Bun.main));

export const TEST_TIMEOUT_MS = isQuick ? 30_000 : FULL ? 3_600_000 : 600_000;

/**
 * Timeout for one wait. It is below the test's timeout, so that a failure reports what the test was
 * waiting for.
 */
export const HANG_MS = isQuick ? 25_000 : 90_000;
