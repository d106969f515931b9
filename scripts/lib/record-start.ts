/**
 * `build --record`: records the functions that a daemon runs from its start to its first alerts.
 *
 * The build places their machine code together, so that less of the executable is resident. New
 * functions are placed after the recorded ones, so an old list remains mostly effective.
 */

import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export const ORDER_PATH = "scripts/lib/start.order";

/** The share of the hosts of the benchmark `fleet`. */
const SCALE = 0.01;
/** Enough for every window to close. */
const FLUSHES = 60;

/** Runs a small fleet on an executable that `buildRecorder` makes, and writes `ORDER_PATH`. */
export async function recordStart(
  buildRecorder: (path: string) => Promise<unknown>,
): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const directory = mkdtempSync(join(tmpdir(), "kapacitor-record-"));
  stack.defer(() => rmSync(directory, { recursive: true, force: true }));
  const binary = join(directory, "kapacitor");
  await buildRecorder(binary);
  // lab.ts reads this variable on load.
  process.env["KAPACITOR_BINARY"] = binary;
  process.env["BUN_AOT_ORDER_OUT"] = join(directory, "%p.order");
  const { bodiesOf, HISTORY, play, startFleet } = await import("../benches/fleet/bench-fleet.ts");
  const { agents, daemon, hosts } = await startFleet(SCALE, stack);
  await play(agents, bodiesOf(hosts, HISTORY, FLUSHES), 2);
  const { pid } = daemon;
  await daemon.stop("SIGTERM");
  copyFileSync(join(directory, `${pid}.order`), ORDER_PATH);
}
