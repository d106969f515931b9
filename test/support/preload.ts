/** Sets the timeout of every test. `bunfig.toml` preloads this file. */

import { setDefaultTimeout } from "bun:test";
import { TEST_TIMEOUT_MS } from "#scripts/lab/time-limits.ts";

setDefaultTimeout(TEST_TIMEOUT_MS);
