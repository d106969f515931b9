/** Measures what Kapacitor and a peer use while both do the same work at the same time. */

import type { Figures } from "../bench-figures.ts";
import { CPU_TICK_SECONDS, cpuSeconds, memoryMiB } from "../bench-process.ts";

export async function costBeside(
  ourPid: number,
  peerPid: number,
  work: () => Promise<unknown>,
): Promise<Figures> {
  const [ourStart, peerStart] = [cpuSeconds(ourPid), cpuSeconds(peerPid)];
  await work();
  const cpu = cpuSeconds(ourPid) - ourStart;
  const peerCpu = Math.max(CPU_TICK_SECONDS, cpuSeconds(peerPid) - peerStart);
  const [memory, peerMemory] = [memoryMiB(ourPid, "peak"), memoryMiB(peerPid, "peak")];
  return {
    "CPU-s": cpu,
    "CPU-s, peer": peerCpu,
    "times the peer's CPU": cpu / peerCpu,
    "MiB peak": memory,
    "MiB peak, peer": peerMemory,
    "times the peer's memory": memory / peerMemory,
  };
}
