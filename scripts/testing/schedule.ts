/** Orders and distributes batches of test files, according to their recorded durations. */

import { readFileSync, writeFileSync } from "node:fs";
import type { TestReport } from "./report.ts";

const TIMES = "test/times.json";
/** Shorter files are not recorded. */
const RECORDED_SECONDS_MIN = 2;
const UNRECORDED_SECONDS = 0.5;

type Batch = readonly string[];

export const readTimes = (): Record<string, number> => JSON.parse(readFileSync(TIMES, "utf8"));

export function secondsOf(batch: Batch, times: Record<string, number> = readTimes()): number {
  return batch.reduce((sum, file) => sum + (times[file] ?? UNRECORDED_SECONDS), 0);
}

export function slowestFirst(batches: readonly Batch[]): readonly Batch[] {
  const times = readTimes();
  return batches.toSorted((a, b) => secondsOf(b, times) - secondsOf(a, times));
}

/**
 * Splits the batches that would keep one core busy after the others have finished. Each process
 * compiles the source again, so batches stay as large as the number of cores allows.
 */
export function splitForCores(batches: readonly Batch[], cores: number): readonly Batch[] {
  const times = readTimes();
  // The recorded times are estimates, so leave room for a batch that takes longer.
  const limit = secondsOf(batches.flat(), times) / (cores <= 2 ? cores : 2 * cores);
  return batches.flatMap((batch) => {
    const parts: string[][] = [];
    for (const file of batch) {
      const last = parts.at(-1);
      if (last !== undefined && secondsOf([...last, file], times) <= limit) last.push(file);
      else parts.push([file]);
    }
    return parts;
  });
}

/** Returns the batches of a shard such as `2/4`, or `undefined` if the text is not a shard. */
export function shardOf(batches: readonly Batch[], shard: string): readonly Batch[] | undefined {
  const [, index = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(shard)?.map(Number) ?? [];
  if (index < 1 || index > count) return undefined;
  return batches.filter((_, i) => i % count === index - 1);
}

export function recordTimes(measured: TestReport["files"], files: readonly string[]): void {
  const times = readTimes();
  for (const { name, seconds } of measured) times[name] = Math.round(seconds);
  const kept = files.filter((file) => (times[file] ?? 0) >= RECORDED_SECONDS_MIN);
  writeFileSync(TIMES, `${JSON.stringify(times, kept, 2)}\n`);
}

/** Calls `run` for each item, with at most `workers` calls in progress. */
export async function inParallel<T>(
  items: IterableIterator<T>,
  workers: number,
  run: (item: T) => Promise<void>,
): Promise<void> {
  const work = async (): Promise<void> => {
    for (const item of items) await run(item);
  };
  await Promise.all(Array.from({ length: workers }, work));
}
