/** Prepares every test process. `bunfig.toml` preloads this file. */

import "./read-back.ts";
import { beforeEach, setDefaultTimeout } from "bun:test";
import { appendFileSync } from "node:fs";
import { READ_BACK_VARIABLE } from "#lib/read-back.ts";
import { TEST_TIMEOUT_MS } from "#scripts/lab/time-limits.ts";
import { useHugePages } from "./huge-pages.ts";

setDefaultTimeout(TEST_TIMEOUT_MS);
// The daemons that a test starts inherit this.
process.env[READ_BACK_VARIABLE] = "1";
if (process.env["MIMALLOC_ALLOW_THP"] === "1") useHugePages();

// Bun writes its report only at the end, so the runner learns of progress through this file.
const progress = process.env["KAPACITOR_TEST_PROGRESS"];
let current = "";
if (progress !== undefined) {
  beforeEach(() => {
    if (Bun.main !== current) appendFileSync(progress, `${Bun.main}\n`);
    current = Bun.main;
  });
}
