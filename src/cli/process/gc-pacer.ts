/**
 * Paces garbage collection by the work that the daemon does.
 *
 * By default, the runtime collects young objects every second, and the whole heap ten seconds after
 * each burst of work. Both take time in proportion to the heap, which is a third of the CPU time of
 * thousands of quiet rules. `runtime-environment.ts` therefore slows the runtime's timer down.
 */

import { type Clock, everyAligned } from "#lib/clock.ts";
import { cpuMs } from "./jit-policy.ts";

export interface Collector {
  /** The CPU time of the process. */
  cpuMs(): number;
  /** The size of the heap after the last collection. */
  heapBytes(): number;
  /** A full collection blocks the event loop. */
  collect(isFull: boolean): void;
}

const MIB = 1024 * 1024;
/** Young objects are collected after this much CPU time, so every second on a busy server. */
const YOUNG_CPU_MS = 150;
const FULL_INTERVAL_MS = 60_000;
/** A busier server allocates enough for the runtime to start its own, concurrent collections. */
const QUIET_CPU_MS = 0.05 * FULL_INTERVAL_MS;
const GARBAGE_BYTES = 32 * MIB;
/** A larger heap is left to the runtime, because the pause would be too long. */
const SMALL_HEAP_BYTES = 256 * MIB;

export const runtimeCollector: Collector = {
  cpuMs,
  heapBytes: () => process.memoryUsage().heapUsed,
  collect: (isFull) => void Bun.gc(isFull),
};

/** Runs until the process exits. */
export function paceCollections(clock: Clock, collector: Collector): void {
  paceYoung(clock, collector);
  paceFull(clock, collector);
}

function paceYoung(clock: Clock, { collect, cpuMs }: Collector): void {
  let lastMs = 0;
  everyAligned(clock, 1_000, () => {
    if (cpuMs() - lastMs < YOUNG_CPU_MS) return;
    lastMs = cpuMs();
    collect(false);
  });
}

/** Otherwise the garbage of a quiet server would grow to the size of its live objects. */
function paceFull(clock: Clock, { collect, cpuMs, heapBytes }: Collector): void {
  let [lastMs, smallest] = [cpuMs(), heapBytes()];
  everyAligned(clock, FULL_INTERVAL_MS, () => {
    const bytes = heapBytes();
    smallest = Math.min(smallest, bytes);
    const isQuiet = cpuMs() - lastMs < QUIET_CPU_MS;
    if (isQuiet && bytes - smallest >= GARBAGE_BYTES && bytes <= SMALL_HEAP_BYTES) {
      collect(true);
      smallest = heapBytes();
    }
    lastMs = cpuMs();
  });
}
