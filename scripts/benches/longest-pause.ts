/** Measures for how long a daemon does not respond. */

import type { BenchDaemon } from "./bench-daemon.ts";
import { awaitsEvents, runQueueMs } from "./bench-process.ts";

/**
 * Pings during `work`. The time that the daemon waits for a free core does not count. An idle daemon
 * gets no pings, so that they hardly add to its CPU time.
 */
export async function longestPauseMs(
  daemon: BenchDaemon,
  work: () => Promise<void>,
): Promise<number> {
  let isDone = false;
  let longest = 0;
  const ping = async (): Promise<void> => {
    while (!isDone) {
      if (!awaitsEvents(daemon.pid)) {
        const start = performance.now() - runQueueMs(daemon.pid);
        await daemon.request("/ping");
        longest = Math.max(longest, performance.now() - runQueueMs(daemon.pid) - start);
      }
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
