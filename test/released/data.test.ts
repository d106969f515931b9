/** The data directory of each release opens with all its content. */

import { expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "#scripts/lab/lab.ts";
import { RELEASED } from "./releases.ts";

const PORT_OFFSETS = [1, 2, 3, 4, 5, 6, 7, 8, 103, 104, 105, 203, 204, 205];

/**
 * The data of 1.0.0 has an `aggregate` handler that sends its summary every ten minutes by the
 * clock. The check expects its events to be still buffered.
 */
async function avoidSummaryTime(): Promise<void> {
  const leftMs = 600_000 - (Date.now() % 600_000);
  if (leftMs < 120_000) await Bun.sleep(leftMs + 1_000);
}

test.concurrent.each(RELEASED)(
  "everything in the data directory of release %s is found",
  async (version) => {
    if (version === "1.0.0") await avoidSummaryTime();
    const own = join(import.meta.dir, version, "check.cjs");
    const command = existsSync(own) ? [own] : [join(import.meta.dir, "check.ts"), version];
    // The checks stop and start members, so their ports must be reserved against other tests.
    const PORT = String(await freePort("127.0.0.1", PORT_OFFSETS));
    // They also read servers that have no users.
    const run = await Bun.$`${process.execPath} ${command}`
      .env({ ...process.env, PORT, KAPACITOR_HTTP_ANONYMOUS_ACCESS: "unrestricted" })
      .quiet()
      .nothrow();
    expect(run.stdout.toString()).toEndWith(" 0 missing\n");
    expect(run.exitCode).toBe(0);
  },
);
