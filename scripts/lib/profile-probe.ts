/**
 * Preloaded into a daemon by profile.ts. SIGUSR2 starts the sampling profiler, and the next SIGUSR2
 * writes the profile and heap statistics. With `KAPACITOR_PROFILE_START`, profiling begins at
 * startup.
 */

import { heapStats } from "bun:jsc";
import { renameSync, writeFileSync } from "node:fs";
import { Session } from "node:inspector/promises";

const SAMPLE_US = 500;
/** The profile's path. Heap statistics are written next to it. */
const path = process.env["KAPACITOR_PROFILE"] ?? "kapacitor.cpuprofile";
let session: Session | undefined;

async function start(): Promise<void> {
  session = new Session();
  session.connect();
  await session.post("Profiler.enable");
  await session.post("Profiler.setSamplingInterval", { interval: SAMPLE_US });
  await session.post("Profiler.start");
  write(`${path}.started`, "");
}

async function finish(running: Session): Promise<void> {
  const { profile } = await running.post("Profiler.stop");
  running.disconnect();
  write(path, JSON.stringify(profile));
  Bun.gc(true);
  const { heapSize, heapCapacity, extraMemorySize, objectCount, objectTypeCounts } = heapStats();
  const { rss } = process.memoryUsage();
  const sizes = { heapSize, heapCapacity, extraMemorySize, objectCount, rss };
  write(`${path}.heap`, JSON.stringify({ ...sizes, objectTypeCounts }));
}

/** Writes atomically, because the parent process polls for the file. */
function write(to: string, text: string): void {
  writeFileSync(`${to}.part`, text);
  renameSync(`${to}.part`, to);
}

if (process.env["KAPACITOR_PROFILE_START"] !== undefined) await start();
process.on("SIGUSR2", () => void (session === undefined ? start() : finish(session)));
