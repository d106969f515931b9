/**
 * Profiles CPU and memory of the daemon, run from source, under a benchmark.
 *
 * A load scenario is profiled for a few seconds after warm-up. Any other benchmark runs once, and
 * each process that it starts is profiled from start to stop. Profiles go to
 * `bench/profile-<name>.cpuprofile`, with `-2`, `-3` … for further processes, and open in Chrome
 * DevTools or speedscope. The script prints the functions with the most self time, and the heap
 * after garbage collection.
 */

import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { scriptArguments } from "./arguments.ts";
import { drive } from "./benches/bench-client.ts";
import type { BenchDaemon as Daemon } from "./benches/bench-daemon.ts";
import {
  type CpuProfile,
  folderLines,
  type Heap,
  heapLines,
  profileLines,
} from "./lib/profile-summary.ts";

const SECONDS = 10;
/** Warm-up before profiling, so that the profile shows JIT-compiled code. */
const WARM_SECONDS = 3;
const WRITTEN_BOUND_MS = 60_000;

// lab.ts reads this variable on load, so it is imported further down.
process.env["KAPACITOR_BINARY"] = "src/main.ts";
const { BenchDaemon, watchDaemons } = await import("./benches/bench-daemon.ts");
const { defineTasks, endlessFeeds } = await import("./benches/bench-load.ts");
const { Receiver } = await import("./benches/bench-receiver.ts");
const { restartRounds } = await import("./benches/bench-restart.ts");
const { PAGE_BENCHES } = await import("./benches/bench-pages.ts");
const { AGED_BENCHES } = await import("./benches/aged/bench-aged.ts");
const { MEASUREMENTS } = await import("./benches/bench-run.ts");
const { SCENARIOS } = await import("./benches/bench-scenarios.ts");
const { until } = await import("./lab/lab.ts");
const { installServers } = await import("./lib/servers.ts");

/** One process that was profiled. */
interface Profiled {
  readonly path: string;
  /** CPU time during profiling. */
  readonly cpuSeconds: number;
  readonly seconds: number;
}

/** The web UI is not available when running from source. */
const OTHERS = MEASUREMENTS.filter(
  (bench) => ![...PAGE_BENCHES, ...AGED_BENCHES].includes(bench),
).filter(({ name }) => SCENARIOS.every((load) => load.name !== name));
const SCENARIO_NAMES = SCENARIOS.map(({ name }) => name).join(", ");
const OTHER_NAMES = [...OTHERS.map(({ name }) => name), "restart"].join(", ");

const { flags, rest } = scriptArguments({
  name: "profile",
  description:
    "Profiles the daemon from source under a bench: CPU profiles in bench/, summary here.",
  arguments: {
    BENCH: `a load: ${SCENARIO_NAMES}; or another: ${OTHER_NAMES}`,
    "--seconds": `how many of a load (${SECONDS}); the others last as long as their bench`,
  },
});
const [name = "", seconds = String(SECONDS), ...more] = rest;
const scenario = SCENARIOS.find((load) => load.name === name);
const bench = OTHERS.find((other) => other.name === name);
if (name === "") refuse("say which: ./scripts/profile BENCH [--seconds N]");
if (scenario === undefined && bench === undefined && name !== "restart")
  refuse(`there is no bench ${name} to profile`);
if (more.length > 0 || (rest.length > 1 && !flags.has("--seconds")))
  refuse(`one bench at a time, not also ${rest[1]}`);
if (flags.has("--seconds") && scenario === undefined) refuse(`${name} lasts as long as its bench`);
if (!(Number(seconds) > 0)) refuse(`--seconds must be a number above 0, not ${seconds}`);
if (bench?.missing?.() !== undefined) {
  installServers();
  const missing = bench.missing();
  if (missing !== undefined) refuse(`${name} cannot run here: ${missing}`);
}
mkdirSync("bench", { recursive: true });
const profiled = scenario === undefined ? await benchProfiled() : [await loadProfiled(scenario)];
for (const each of profiled) print(each);
process.exit();

function refuse(why: string): never {
  console.error(`${why}\nloads: ${SCENARIO_NAMES}\nothers: ${OTHER_NAMES}`);
  process.exit(2);
}

/** The command that runs the daemon with the probe, which writes its profile to `path`. */
function launched(path: string, ...more: readonly string[]): readonly string[] {
  for (const end of ["", ".started", ".heap"]) rmSync(`${path}${end}`, { force: true });
  const probe = join(import.meta.dir, "lib/profile-probe.ts");
  return ["env", `KAPACITOR_PROFILE=${path}`, ...more, process.execPath, "--preload", probe];
}

function pathOf(process: number): string {
  return resolve(`bench/profile-${name}${process > 1 ? `-${process}` : ""}.cpuprofile`);
}

/** Warms up, then profiles a load scenario for the requested time. */
async function loadProfiled(load: (typeof SCENARIOS)[number]): Promise<Profiled> {
  const path = pathOf(1);
  watchDaemons({ launch: () => launched(path), ending: async () => {} });
  await using receiver = await Receiver.start();
  await using daemon = await BenchDaemon.start();
  await defineTasks(daemon, load, receiver);
  let isOver = false;
  const driven = drive(daemon.url, endlessFeeds(load.data), { stop: () => isOver });
  driven.catch(() => {}); // Prevents an unhandled rejection. The promise is awaited below.
  await Bun.sleep(WARM_SECONDS * 1000);
  process.kill(daemon.pid, "SIGUSR2");
  await written(`${path}.started`);
  const [cpu, start] = [daemon.cpuSeconds(), performance.now()];
  await Bun.sleep(Number(seconds) * 1000);
  const result = await finished(daemon, path, { cpu, start });
  isOver = true;
  const { points } = await driven;
  console.log(`${name}: ${load.what}; ${points} points in all`);
  return result;
}

/** Profiles every process that a benchmark starts. */
async function benchProfiled(): Promise<readonly Profiled[]> {
  const found: Profiled[] = [];
  const starts = new Map<string, number>();
  watchDaemons({
    launch() {
      const path = pathOf(starts.size + 1);
      starts.set(path, performance.now());
      return launched(path, "KAPACITOR_PROFILE_START=1");
    },
    async ending(daemon) {
      for (const [path, start] of starts) {
        if (daemon.launch.includes(`KAPACITOR_PROFILE=${path}`))
          found.push(await finished(daemon, path, { cpu: 0, start }));
      }
    },
  });
  if (bench === undefined) await restartRounds(1);
  else {
    const figures = await bench.run(1);
    console.log(`${name}: ${bench.what}; under the profiler ${JSON.stringify(figures)}`);
  }
  return found;
}

async function finished(
  daemon: Daemon,
  path: string,
  since: { readonly cpu: number; readonly start: number },
): Promise<Profiled> {
  const cpuSeconds = daemon.cpuSeconds() - since.cpu;
  const seconds = (performance.now() - since.start) / 1000;
  process.kill(daemon.pid, "SIGUSR2");
  await written(`${path}.heap`);
  rmSync(`${path}.started`, { force: true });
  return { path, cpuSeconds, seconds };
}

function written(file: string): Promise<void> {
  return until(`${file} is written`, () => Bun.file(file).exists(), WRITTEN_BOUND_MS);
}

function print({ path, cpuSeconds, seconds }: Profiled): void {
  const cores = (cpuSeconds / seconds).toFixed(2);
  console.log(`\n${path}`);
  console.log(`${cpuSeconds.toFixed(2)} s of CPU in ${seconds.toFixed(2)} s, ${cores} cores\n`);
  const profile = read<CpuProfile>(path);
  console.log(profileLines(profile, cpuSeconds, process.cwd()).join("\n"));
  console.log(`\nby folder\n${folderLines(profile, cpuSeconds, process.cwd()).join("\n")}`);
  console.log(`\n${heapLines(read<Heap>(`${path}.heap`)).join("\n")}`);
  rmSync(`${path}.heap`);
}

function read<T>(file: string): T {
  return JSON.parse(readFileSync(file, "utf8")) as T;
}
