/** Prepares every test process. `bunfig.toml` preloads this file. */

import { setDefaultTimeout } from "bun:test";
import { TEST_TIMEOUT_MS } from "#scripts/lab/time-limits.ts";
import { useHugePages } from "./huge-pages.ts";

setDefaultTimeout(TEST_TIMEOUT_MS);
if (process.env["MIMALLOC_ALLOW_THP"] === "1") useHugePages();
