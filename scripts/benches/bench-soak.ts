/**
 * `bench soak`: runs half of the maximum load for an hour, to detect memory growth and latency
 * drift.
 *
 * The maximum is measured first, unless a rate is given. Alert latency is probed continuously and
 * printed every minute. The two halves of the run are compared without their outliers, because one
 * slow minute on a shared machine is not a trend.
 */

import { mkdirSync, writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { drive } from "./bench-client.ts";
import { BenchDaemon } from "./bench-daemon.ts";
import { median, shortNumber } from "./bench-figures.ts";
import { defineTasks, endlessFeeds, LINES_PER_BODY, WRITE_PATH } from "./bench-load.ts";
import { probeTask, Receiver } from "./bench-receiver.ts";
import { scenarioOf } from "./bench-scenarios.ts";

const SCENARIO = "windows";
const MINUTES = 60;
const MINUTE_SECONDS = 60;
const MAXIMUM_SECONDS = 15;
/** The warm-up time before the first measured minute. */
const WARM_SECONDS = 10;
const PROBES_PER_SECOND = 20;
/** Memory is a sawtooth between garbage collections, so each minute reports a median. */
const MEMORY_SAMPLE_MS = 250;
/** Maximum growth of memory between quarters, and of latency between halves. */
const MEMORY_GROWTH_MAX = 1.05;
const LATENCY_DRIFT_MAX = 1.25;

interface Minute {
  readonly memoryMiB: number;
  readonly p50: number;
  readonly p99: number;
  readonly lost: number;
  readonly pointsPerSecond: number;
  readonly cores: number;
}

/** Returns the number of failed checks. */
export async function benchSoak(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: { minutes: { type: "string" }, rate: { type: "string" } },
  });
  const seconds = Number(values.minutes ?? MINUTES) * 60;
  await using receiver = await Receiver.start();
  await using daemon = await BenchDaemon.start();
  const scenario = scenarioOf(SCENARIO);
  await defineTasks(daemon, scenario, receiver);
  await daemon.define("probe", probeTask(receiver));
  const feeds = endlessFeeds(scenario.data).map((feed) => feed[Symbol.iterator]());
  /** Each call resumes the feeds where the previous call stopped. */
  const load = (
    stop: () => boolean,
    pace: { readonly pointsPerSecond?: number },
    count: () => void,
  ) => drive(daemon.url, feeds.map(unended), { ...pace, stop, onResponse: count });
  const end = performance.now() + Math.min(MAXIMUM_SECONDS, seconds) * 1000;
  const maximum = await load(
    () => performance.now() > end,
    {},
    () => {},
  );
  const rate = Number(values.rate ?? maximum.points / maximum.seconds / 2);
  console.log(
    `${SCENARIO}: maximum ${shortNumber(maximum.points / maximum.seconds)} points/s; ` +
      `${shortNumber(rate)} points/s for ${seconds / 60} minutes`,
  );
  let isOver = false;
  let bodies = 0;
  const background = load(
    () => isOver,
    { pointsPerSecond: rate },
    () => bodies++,
  );
  const window = Math.min(MINUTE_SECONDS, seconds / 4);
  background.catch(() => {}); // Prevents an unhandled rejection. The promise is awaited below.
  await minute(Math.min(window, WARM_SECONDS));
  const minutes: Minute[] = [];
  for (let at = 0; at < Math.round(seconds / window); at++) {
    const measured = await minute(window);
    minutes.push(measured);
    const { memoryMiB, p50, p99, lost, pointsPerSecond, cores } = measured;
    console.log(
      `${String(at + 1).padStart(3)}  ${shortNumber(pointsPerSecond)} points/s  ${cores.toFixed(2)} cores  ` +
        `${memoryMiB.toFixed(0)} MiB  alerts p50 ${p50.toFixed(2)} p99 ${p99.toFixed(1)} ms  lost ${lost}`,
    );
  }
  isOver = true;
  await background;
  mkdirSync("bench", { recursive: true });
  writeFileSync("bench/soak.json", `${JSON.stringify({ rate, window, minutes }, undefined, 1)}\n`);
  return compare(minutes);

  async function minute(length: number): Promise<Minute> {
    const [before, cpu, start] = [bodies, daemon.cpuSeconds(), performance.now()];
    const target = { base: daemon.url, path: WRITE_PATH };
    const probes = { ...target, perSecond: PROBES_PER_SECOND, seconds: length };
    const memory: number[] = [];
    const sampler = setInterval(() => memory.push(daemon.memoryMiB()), MEMORY_SAMPLE_MS);
    const { p50, p99, lost } = await receiver.probe(probes).finally(() => clearInterval(sampler));
    const took = (performance.now() - start) / 1000;
    return {
      memoryMiB: median(memory),
      p50,
      p99,
      lost,
      pointsPerSecond: ((bodies - before) * LINES_PER_BODY) / took,
      cores: (daemon.cpuSeconds() - cpu) / took,
    };
  }
}

/** Wraps an iterator so that leaving a `for` loop does not close it. */
function unended<T>(iterator: Iterator<T>): Iterable<T> {
  return { [Symbol.iterator]: () => ({ next: () => iterator.next() }) };
}

/** Prints both halves side by side. Returns the number of failed checks. */
function compare(minutes: readonly Minute[]): number {
  const part = (from: number, to: number, of: (minute: Minute) => number): number =>
    median(
      minutes.slice(Math.floor(minutes.length * from), Math.ceil(minutes.length * to)).map(of),
    );
  const p99 = ({ p99 }: Minute): number => p99;
  const p50 = ({ p50 }: Minute): number => p50;
  const memory = ({ memoryMiB }: Minute): number => memoryMiB;
  const show = (name: string, of: (minute: Minute) => number): void =>
    console.log(`${name}  ${part(0, 0.5, of).toFixed(2)} → ${part(0.5, 1, of).toFixed(2)}`);
  console.log("medians of the first half → of the second half");
  show("memory MiB     ", memory);
  show("alerts p50 ms  ", p50);
  show("alerts p99 ms  ", p99);
  const growth = part(0.75, 1, memory) / part(0.5, 0.75, memory);
  const drift = Math.max(
    part(0.5, 1, p50) / part(0, 0.5, p50),
    part(0.5, 1, p99) / part(0, 0.5, p99),
  );
  const lost = minutes.reduce((sum, minute) => sum + minute.lost, 0);
  const verdicts = [
    [
      `memory of the last quarter is ${growth.toFixed(3)} times the third's`,
      growth,
      MEMORY_GROWTH_MAX,
    ],
    [
      `latency of the second half is ${drift.toFixed(2)} times the first's`,
      drift,
      LATENCY_DRIFT_MAX,
    ],
    [`${lost} alerts lost`, lost, 0],
  ] as const;
  for (const [text, value, most] of verdicts) {
    console.log(`${value <= most ? "holds " : "MISSED"}  ${text} (at most ${most})`);
  }
  return verdicts.filter(([, value, most]) => !(value <= most)).length;
}
