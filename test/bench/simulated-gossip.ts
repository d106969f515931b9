/**
 * Measures the simulated rows of `./scripts/bench gossip` for one cluster size. Usage: `bun
 * test/bench/simulated-gossip.ts N [silence]`. The exit code is the number of missed targets. Each
 * size gets its own process, so that its memory can be measured.
 */

import { readFileSync } from "node:fs";
import { mean, middle, report, worst } from "#scripts/benches/gossip/gossip-table.ts";
import {
  calm,
  detection,
  formed,
  joined,
  left,
  memoryOf,
  pauseMarks,
  quietTraffic,
  spread,
} from "../sim/figures/measures.ts";
import type { GossipCluster } from "../sim/world/gossip-cluster.ts";

/**
 * Up to this size as many silences are taken as a 99th of a hundred needs: 100 of each of three
 * seeds.
 */
const MANY_UP_TO = 100;
const SEEDS = [1, 2, 3];

/** Detection of hosts that fall silent, which no real process can do alone. */
function simulatedSilence(n: number): number {
  const took = SEEDS.flatMap((seed) => silences(formed(n, seed).cluster, 100));
  return report("silentMean", n, mean(took)) + report("silent", n, worst(took));
}

function silences(cluster: GossipCluster, samples: number): number[] {
  return Array.from({ length: samples }, () => detection(cluster, "silent").allMs / 1_000);
}

function simulated(n: number): number {
  const { cluster, formMs } = formed(n, 1);
  let missed = report("joins", n, formMs / 1_000);
  const quiet = quietTraffic(cluster, 60_000);
  const bytes = `${quiet.bytes.toFixed(0)} + ${quiet.syncBytes.toFixed(0)} sync`;
  missed += report("bytes", n, quiet.bytes, bytes);
  missed += report("datagrams", n, quiet.datagrams);
  const { megabytesPerMember, bytesPerEntry } = memoryOf(cluster);
  const perEntry = `${bytesPerEntry.toFixed(0)} B per entry of a table`;
  missed += report("simulatedMemory", n, megabytesPerMember, undefined, perEntry);
  const samples = n <= 100 ? 40 : n <= 300 ? 16 : 8;
  const each = (take: () => number): number[] =>
    Array.from({ length: samples }, () => take() / 1_000);
  const facts = each(() => spread(cluster).allMs);
  missed += report("event", n, middle(facts)) + report("eventMost", n, worst(facts));
  calm(cluster);
  const died = each(() => detection(cluster, "died").allMs);
  missed += report("killedMean", n, mean(died)) + report("killedWorst", n, Math.max(...died));
  if (n <= MANY_UP_TO) missed += simulatedSilence(n);
  else {
    const silent = silences(cluster, samples);
    missed += report("silentMean", n, mean(silent)) + report("silent", n, worst(silent));
  }
  const leaves = Array.from({ length: 3 }, () => left(cluster) / 1_000);
  missed += report("leave", n, Math.max(...leaves));
  const marks = Array.from({ length: 6 }, () => pauseMarks(cluster, 2_000).dead);
  const marked = marks.filter((dead) => dead > 0).length;
  missed += report("pauses", n, marked, `${marked} of 6`);
  const joins = Array.from({ length: 3 }, () => joined(cluster) / 1_000);
  missed += report("join", n, Math.max(...joins));
  return missed + report("simulatedPeak", n, peakMegabytes());
}

/** Most memory this process ever had in use. */
function peakMegabytes(): number {
  const kilobytes = /^VmHWM:\s+(\d+)/m.exec(readFileSync("/proc/self/status", "utf8"))?.[1];
  return Math.round((Number(kilobytes) * 1_024) / 1e6);
}

const [, , size, rows] = process.argv;
process.exit((rows === "silence" ? simulatedSilence : simulated)(Number(size)));
