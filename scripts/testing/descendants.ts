/** Stops everything that the runner has started, including the daemons and browsers of its tests. */

import { readdirSync, readFileSync } from "node:fs";
import { constants } from "node:os";

export function stopDescendantsOnSignal(): void {
  for (const signal of ["SIGHUP", "SIGINT", "SIGTERM"] as const) {
    process.on(signal, () => {
      const children = Map.groupBy(readdirSync("/proc").map(Number).filter(Boolean), parentOf);
      const below = (pid: number): readonly number[] =>
        (children.get(pid) ?? []).flatMap((child) => [child, ...below(child)]);
      for (const pid of below(process.pid)) kill(pid);
      process.exit(128 + constants.signals[signal]);
    });
  }
}

/** Returns `undefined` if the process has just exited. */
function parentOf(pid: number): number | undefined {
  try {
    return Number(/^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]);
  } catch {
    return undefined;
  }
}

/** Tests pause some processes, which would not handle SIGTERM. */
function kill(pid: number): void {
  try {
    process.kill(pid, "SIGKILL");
  } catch {
    // The process has exited with its parent.
  }
}
