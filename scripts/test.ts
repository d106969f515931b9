/**
 * Runs a tier of tests, as described in `test/README.md`. With KAPACITOR_TEST_REQUIRE=1, a skipped
 * test is a failure. The last line is `N passed, N failed`.
 */

import { randomInt } from "node:crypto";
import { availableParallelism } from "node:os";
import { scriptArguments } from "./arguments.ts";
import { FULL } from "./lab/time-limits.ts";
import { installServers } from "./lib/servers.ts";
import { type BatchResult, begunFiles, runBatch } from "./testing/batch.ts";
import { stopDescendantsOnSignal } from "./testing/descendants.ts";
import { quickFiles } from "./testing/quick.ts";
import { slowest } from "./testing/report.ts";
import {
  inParallel,
  recordTimes,
  shardOf,
  slowestFirst,
  splitForCores,
} from "./testing/schedule.ts";
import {
  batchesOf,
  changesNetwork,
  hasRepeats,
  isRealTime,
  isSeeded,
  isSlow,
  needsBinary,
  needsMorePrograms,
  needsOnlyKafka,
  runsAlone,
  testFiles,
} from "./testing/tiers.ts";

const { flags, values, rest } = scriptArguments({
  name: "test",
  description: "Runs the default tier: structure, types, lint, the build, and the main tests.",
  arguments: {
    "--quick": "runs only types, lint, structure and the fast unit tests, and installs nothing",
    "--slow": "runs the tests that the default tier leaves out",
    "--slow-units": "runs the slow tier's unit tests and simulators that need no further program",
    "--kafka": "runs the slow tier's tests that need only a real Kafka broker",
    "--full": "runs the default tier and the slow tier",
    "--soak MINUTES": "runs the fuzzers and a hunt of ./scripts/sim with new seeds for this long",
    "--shard I/N": "runs one of N parts of the selected tests",
    "--workers N": "runs this many test processes at a time",
    "--full-size": "uses the largest loads and the default delays, which can take hours",
    "--times": "lists the slowest files and tests, and updates test/times.json",
    "--no-install": "does not install system packages; tests that need them are skipped",
    "--aot": "with paths, compiles the binary ahead of time, as the tiers do",
    "[path…]":
      "only the tests whose path contains one of these, from either tier, on a quick build",
  },
});

const PROGRESS_MS = 15_000;

const soakMinutes = positiveNumber("--soak");
const isFullSize = FULL || flags.has("--full-size");
const isOnlySlow = flags.has("--slow") || flags.has("--slow-units") || flags.has("--kafka");
const isQuick = flags.has("--quick");
const isLarger = isFullSize || isOnlySlow || flags.has("--full");
if (isQuick && (isLarger || soakMinutes !== undefined))
  usageError("--quick cannot be combined with another tier or with --full-size");
const isDefaultTier = isQuick || (rest.length === 0 && !isLarger);
const shard =
  shardOf(
    slowestFirst(batchesOf(selectedFiles(), isDefaultTier)),
    values.get("--shard") ?? "1/1",
  ) ?? usageError("--shard takes a part and the number of parts, such as 2/4");
// Shards are chosen first, because their machines can have different numbers of cores.
const batches = slowestFirst(splitForCores(shard, availableParallelism()));
const files = batches.flat();
if (files.length === 0) usageError("no test file matches");
const workers = Math.ceil(positiveNumber("--workers") ?? defaultWorkers());

const results: BatchResult[] = [];
const failures: string[] = [];
let passed = 0;

stopDescendantsOnSignal();
const checks = rest.length > 0 || isOnlySlow || soakMinutes !== undefined ? [] : check();
const advice = installServers({
  tier: programTier(),
  mayInstall: !flags.has("--no-install") && files.some((file) => needsBinary(file) || isSlow(file)),
});
const buildFlags = rest.length > 0 && !flags.has("--aot") ? ["--quick"] : [];
const built = files.some(needsBinary)
  ? step("build", () => command(process.execPath, "scripts/build.ts", ...buildFlags))
  : Promise.resolve(true);
setInterval(printProgress, PROGRESS_MS);
if (soakMinutes === undefined) await runOnce();
else if (await built) await soak(soakMinutes);
await Promise.all(checks);
if (flags.has("--times")) printTimes();
printSummary();
process.exit(failures.length > 0 ? 1 : 0);

function usageError(message: string): never {
  console.error(message);
  process.exit(2);
}

function positiveNumber(flag: string): number | undefined {
  if (!values.has(flag)) return undefined;
  const value = Number(values.get(flag));
  return value > 0 && Number.isFinite(value) ? value : usageError(`${flag} takes a number above 0`);
}

function selectedFiles(): readonly string[] {
  const named = testFiles().filter(
    (file) => rest.length === 0 || rest.some((path) => `./${file}`.includes(path)),
  );
  if (isQuick) return quickFiles(named);
  if (soakMinutes !== undefined) return named.filter(isSeeded);
  if (flags.has("--full")) return named;
  if (flags.has("--slow")) return named.filter((file) => isSlow(file) || hasRepeats(file));
  if (flags.has("--slow-units"))
    return named.filter((file) => isSlow(file) && !needsMorePrograms(file));
  if (flags.has("--kafka")) return named.filter(needsOnlyKafka);
  return rest.length > 0 ? named : named.filter((file) => !isSlow(file));
}

function programTier(): "default" | "kafka" | "slow" {
  if (soakMinutes !== undefined || !files.some(needsMorePrograms)) return "default";
  return files.every(needsOnlyKafka) ? "kafka" : "slow";
}

/** Tests of daemons mostly wait, so it takes more workers than cores to keep the cores busy. */
function defaultWorkers(): number {
  if (soakMinutes !== undefined) return availableParallelism();
  return availableParallelism() + 2;
}

function check(): readonly Promise<boolean>[] {
  return [
    step("types", () => command(process.execPath, "scripts/types.ts")),
    step("format and lint", () =>
      command("node_modules/.bin/biome", "check", "--error-on-warnings"),
    ),
    step("structure", async () => {
      const { checkStructure } = await import("./check-structure.ts");
      const { findings } = checkStructure(false);
      if (findings.length > 0) throw new Error(findings.join("\n"));
    }),
  ];
}

async function step(name: string, run: () => Promise<unknown>): Promise<boolean> {
  try {
    await run();
    passed++;
    console.log(`${elapsed()} ok    ${name}`);
    return true;
  } catch (error) {
    failures.push(name);
    console.log(`${elapsed()} FAIL  ${name}\n${error instanceof Error ? error.message : error}`);
    return false;
  }
}

async function command(...args: string[]): Promise<void> {
  const { exitCode, stdout, stderr } = await Bun.$`${args}`.quiet().nothrow();
  if (exitCode !== 0) throw new Error(`${stdout}${stderr}`.trim());
}

async function runOnce(): Promise<void> {
  const run = async (batch: readonly string[]): Promise<void> => {
    if (batch.some(needsBinary) && !(await built)) return;
    record(await runBatch(batch, { isDefaultTier, isFullSize }));
  };
  const ordinary = batches.filter(
    (batch) => !changesNetwork(batch) && !isRealTime(batch) && !runsAlone(batch),
  );
  await inParallel(readyFirst(ordinary), workers, run);
  await inParallel(batches.filter(changesNetwork).values(), workers, run);
  for (const batch of batches.filter(runsAlone)) await run(batch);
  await inParallel(batches.filter(isRealTime).values(), workers, run);
}

/** While the build runs, batches that need no binary go first. */
function* readyFirst(waiting: (readonly string[])[]): Generator<readonly string[]> {
  while (waiting.length > 0) {
    const isBuilding = Bun.peek.status(built) === "pending";
    const ready = waiting.findIndex((batch) => !isBuilding || !batch.some(needsBinary));
    yield* waiting.splice(Math.max(ready, 0), 1);
  }
}

/** Each file gets a new process for each seed, so that memory does not grow with the duration. */
async function soak(minutes: number): Promise<void> {
  const signal = AbortSignal.timeout(Math.ceil(minutes * 60_000));
  function* runs(): Generator<{ file: string; seed: number }> {
    for (;;) {
      const seed = randomInt(100_000, 1_000_000_000);
      console.log(`${elapsed()} seed ${seed}`);
      for (const file of files) {
        if (signal.aborted) return;
        yield { file, seed };
      }
    }
  }
  const hunting = rest.length === 0 ? step("hunt", () => hunt(minutes, signal)) : undefined;
  await inParallel(runs(), Math.max(1, workers - (hunting ? 1 : 0)), async ({ file, seed }) => {
    record(await runBatch([file], { isFullSize, seed, signal }));
  });
  await hunting;
}

/** Plays all plans of the simulators. The hunt prints a command for each failure. */
async function hunt(minutes: number, signal: AbortSignal): Promise<void> {
  const args = [process.execPath, "test/sim/main.ts", "--hunt", `${minutes}`];
  const child = Bun.spawn(args, { stdio: ["ignore", "inherit", "inherit"], signal });
  if ((await child.exited) !== 0) throw new Error("see the output of the hunt above");
}

function record(result: BatchResult): void {
  const { report } = result;
  results.push(result);
  passed += report.tests - report.failures.length - report.skipped.length;
  failures.push(...result.failures);
  if (result.failures.length > 0)
    console.log(`${elapsed()} FAIL  ${result.name}\n${result.details}\n`);
}

function elapsed(): string {
  return `${(performance.now() / 1000).toFixed(0).padStart(4)} s`;
}

function printProgress(): void {
  const begun = begunFiles();
  const reported = results.reduce((sum, { report }) => sum + report.files.length, 0);
  const done = reported + begun.flat().length - begun.length;
  const total = soakMinutes === undefined ? ` of ${files.length}` : "";
  const waiting = begun[0] ? `; running ${begun[0].at(-1)}` : "";
  console.log(`${elapsed()} ${done}${total} files, ${failures.length} failures${waiting}`);
}

function printTimes(): void {
  const timed = results.flatMap(({ report }) => report.files);
  console.log(slowest({ files: timed, cases: results.flatMap(({ report }) => report.cases) }));
  console.log("most CPU time");
  const costly = results.toSorted((a, b) => b.cpuSeconds - a.cpuSeconds).slice(0, 25);
  for (const { name, cpuSeconds, memoryMib } of costly)
    console.log(`${cpuSeconds.toFixed(1).padStart(7)} s  ${name} (${memoryMib} MiB)`);
  recordTimes(timed, testFiles());
}

function printSummary(): void {
  const skipped = results.flatMap(({ report }) => report.skipped);
  for (const [file, tests] of Map.groupBy(skipped, (file) => file))
    console.log(`skip  ${file}: ${tests.length} skipped`);
  if (skipped.length > 0 || failures.length > 0) for (const line of advice) console.log(line);
  if (skipped.length > 0 && process.getuid?.() !== 0)
    console.log("Tests with network namespaces or mounts run only as root.");
  if (skipped.length > 0 && process.env["KAPACITOR_TEST_REQUIRE"] === "1")
    failures.push("KAPACITOR_TEST_REQUIRE=1 allows no skipped tests");
  for (const failure of failures) console.log(`FAIL  ${failure}`);
  const cpu = results.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0).toFixed(0);
  const memory = Math.max(0, ...results.map(({ memoryMib }) => memoryMib));
  console.log(`${elapsed()} in total; tests used ${cpu} CPU seconds and up to ${memory} MiB each`);
  const skippedText = skipped.length > 0 ? `, ${skipped.length} skipped` : "";
  console.log(`${passed} passed, ${failures.length} failed${skippedText}`);
}
