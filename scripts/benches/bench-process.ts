/** Reads a child process's CPU time and memory from /proc, and cleans up at exit. */

import { existsSync, readFileSync, writeFileSync } from "node:fs";

/** The value of CLK_TCK on all current Linux systems. */
const TICKS_PER_SECOND = 100;

/** The least CPU time that can be measured, seconds. */
export const CPU_TICK_SECONDS = 1 / TICKS_PER_SECOND;

/** Returns the process's user and system CPU time in seconds, with a resolution of 10 ms. */
export function cpuSeconds(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  // The second field is the program's name in parentheses, which may contain spaces.
  const words = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return (Number(words[11]) + Number(words[12])) / TICKS_PER_SECOND;
}

/** Returns the CPU time of the process's main thread, in ms. */
export function mainThreadMs(pid: number): number {
  return Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, "utf8"), 10) / 1e6;
}

/** Returns how long the process's main thread has waited for a core, in ms. */
export function runQueueMs(pid: number): number {
  return Number(readFileSync(`/proc/${pid}/schedstat`, "utf8").split(" ")[1]) / 1e6;
}

/** True if the process's main thread waits for events. False if the kernel does not tell. */
export function awaitsEvents(pid: number): boolean {
  const path = `/proc/${pid}/wchan`;
  return existsSync(path) && /ep_poll|epoll/.test(readFileSync(path, "utf8"));
}

/** Returns the current resident memory, or its peak since `resetPeak`, in MiB. */
export function memoryMiB(pid: number, which: "now" | "peak"): number {
  const name = which === "now" ? "VmRSS" : "VmHWM";
  const line = new RegExp(`^${name}:\\s+(\\d+) kB`, "m").exec(
    readFileSync(`/proc/${pid}/status`, "utf8"),
  );
  return Number(line?.[1] ?? Number.NaN) / 1024;
}

/** Returns how much the process has written to disks, in MB. */
export function writtenMB(pid: number): number {
  return Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, "utf8"))?.[1]) / 1e6;
}

/** Resets the peak. If the kernel denies this, the peak covers the process's lifetime. */
export function resetPeak(pid: number): void {
  try {
    writeFileSync(`/proc/${pid}/clear_refs`, "5");
  } catch {
    // Not permitted in some containers. The result is then too high, never too low.
  }
}

const undos = new Set<() => void>();

/** Runs `undo` on exit, SIGINT and SIGTERM. Returns a function that unregisters it. */
export function atExit(undo: () => void): () => void {
  listen();
  undos.add(undo);
  return () => undos.delete(undo);
}

let isListening = false;

function listen(): void {
  if (isListening) return;
  isListening = true;
  process.on("exit", () => {
    for (const undo of undos) undo();
  });
  process.on("SIGINT", () => process.exit(130));
  process.on("SIGTERM", () => process.exit(143));
}
