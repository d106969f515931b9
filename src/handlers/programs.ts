/** Tracks the programs that handlers start. They may outlive an attempt, but not the daemon. */

import type { Subprocess } from "bun";
import { type Clock, within } from "#lib/clock.ts";

/** At shutdown, programs get SIGTERM after this long, and SIGKILL after as long again. */
export const PROGRAM_GRACE_MS = 3_000;

const running = new Set<Subprocess>();

/** `program` must lead its own process group (`detached`). */
export function trackProgram(program: Subprocess): void {
  running.add(program);
  void program.exited.then(() => running.delete(program));
}

/** Signals the whole process group, so that a script's children stop too. */
function killProcessGroup(leader: number, signal: NodeJS.Signals): void {
  try {
    process.kill(-leader, signal);
  } catch {
    // It has already exited.
  }
}

/** Resolves when all programs have exited. */
export async function endPrograms(clock: Clock): Promise<void> {
  for (const signal of ["SIGTERM", "SIGKILL"] as const) {
    if (running.size === 0) return;
    await within(clock, PROGRAM_GRACE_MS, Promise.all([...running].map(({ exited }) => exited)));
    for (const { pid } of running) killProcessGroup(pid, signal);
  }
  await Promise.all([...running].map(({ exited }) => exited));
}
