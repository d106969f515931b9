/** Measures for how long a daemon does not respond. */

import type { BenchDaemon } from "./bench-daemon.ts";
import { runQueueMs } from "./bench-process.ts";

/** Pings during `work`. The time that the daemon waits for a free core does not count. */
export async function longestPauseMs(
  daemon: BenchDaemon,
  work: () => Promise<void>,
): Promise<number> {
  let isDone = false;
  let longest = 0;
  const ping = async (): Promise<void> => {
    while (!isDone) {
      const start = performance.now() - runQueueMs(daemon.pid);
      await daemon.request("/ping");
      longest = Math.max(longest, performance.now() - runQueueMs(daemon.pid) - start);
      await Bun.sleep(20);
    }
  };
  await Promise.all([
    ping(),
    work().finally(() => {
      isDone = true;
    }),
  ]);
  return longest;
}
