/**
 * The fixture of UI tests: a daemon, a browser, and a receiver that rejects requests to `/refuses`.
 */

import { rmSync } from "node:fs";
import type { Browser } from "playwright-core";
import { openBrowser } from "#scripts/lab/browser.ts";
import { type LoneDaemon, startLone } from "#scripts/lab/lone-daemon.ts";

export interface UiFixture {
  readonly daemon: LoneDaemon;
  readonly browser: Browser;
  readonly receiver: ReturnType<typeof Bun.serve>;
  close(): Promise<void>;
}

/** Closing the fixture also deletes `directory`. */
export async function openUiFixture(directory: string): Promise<UiFixture> {
  const receiver = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    fetch: ({ url }) => new Response("", { status: url.endsWith("/refuses") ? 400 : 200 }),
  });
  const [daemon, browser] = await Promise.all([startLone({ directory }), openBrowser()]);
  return {
    daemon,
    browser,
    receiver,
    async close() {
      await Promise.all([browser.close(), daemon.close(), receiver.stop(true)]);
      rmSync(directory, { recursive: true, force: true });
    },
  };
}
