/**
 * Runs all checks, the cheapest first: structure, types, format and lint, the build, and the tests.
 *
 * Real servers come from Debian packages, which are installed when running as root. Otherwise the
 * tests that need them are skipped. With KAPACITOR_TEST_REQUIRE=1, a skipped test is a failure. The
 * last line is `N passed, N failed`.
 *
 * Files run in parallel, the slowest first according to `test/times.json`. A complete run with
 * `--times` updates that file.
 */

import { existsSync, mkdirSync, rmSync } from "node:fs";
import { availableParallelism } from "node:os";
import { scriptArguments } from "./arguments.ts";
import { build } from "./build.ts";
import { checkStructure } from "./check-structure.ts";
import { logsOf } from "./lab/daemon-log.ts";
import { TEST_TIMEOUT_MS } from "./lab/time-limits.ts";
import { installServers } from "./lib/servers.ts";
import { SLOW_TESTS } from "./lib/slow-tests.ts";
import { readReport, slowest, type TestReport } from "./lib/test-report.ts";

const { flags, rest } = scriptArguments({
  name: "test",
  description:
    "Runs all checks and tests. Names of files or folders below test/ run only these tests.",
  arguments: {
    "--times": "says at the end which files and tests took longest",
    "--full": "also runs the slow tests, and fuzz, simulation and crash tests at full size",
    "--no-install": "does not install system packages; tests that need them are skipped",
    "[path…]": "only the tests whose path contains one of these",
  },
});

const CACHE = ".cache/test";
const TIMES = "test/times.json";
/** Tests of daemons mostly wait, so it takes more workers than cores to keep the cores busy. */
const WORKERS = availableParallelism() + 3;
/**
 * The simulator's files share one process in a default run. They have no global state, and would
 * otherwise spend a third of their time on compiling the same code.
 */
const SIMULATOR = "test/sim";

let passed = 0;
let failed = 0;
let skipped = 0;

async function step(name: string, run: () => string | Promise<string>): Promise<boolean> {
  const start = performance.now();
  try {
    const note = await run();
    passed++;
    console.log(`ok    ${name} ${note} (${((performance.now() - start) / 1000).toFixed(1)} s)`);
    return true;
  } catch (error) {
    failed++;
    console.log(`FAIL  ${name}\n${error instanceof Error ? error.message : String(error)}`);
    return false;
  }
}

async function command(...args: string[]): Promise<string> {
  const run = Bun.spawn(args, { stdout: "pipe", stderr: "pipe" });
  const [printed, errors, code] = await Promise.all([
    new Response(run.stdout).text(),
    new Response(run.stderr).text(),
    run.exited,
  ]);
  if (code !== 0) throw new Error(`${printed}${errors}`.trim());
  return "";
}

function finish(): never {
  const skippedText = skipped > 0 ? `, ${skipped} skipped` : "";
  const { exitCode } = { exitCode: failed > 0 ? 1 : 0 };
  console.log(`${passed} passed, ${failed} failed${skippedText}`);
  process.exit(exitCode);
}

if (rest.length === 0) {
  await step("structure", () => {
    const { findings } = checkStructure(false);
    if (findings.length > 0) throw new Error(findings.join("\n"));
    return "";
  });
}
// The type checker uses one core, so it runs in parallel with the build.
const checks =
  rest.length > 0
    ? []
    : [
        step("types", () => command("node_modules/.bin/tsc", "--project", "tsconfig.check.json")),
        step("format and lint", () =>
          command("node_modules/.bin/biome", "check", "--error-on-warnings"),
        ),
      ];
if (rest.length === 0 || wantsProgram(rest)) {
  const servers = installServers({
    withHosts: flags.has("--full"),
    mayInstall: !flags.has("--no-install"),
  });
  for (const line of servers) console.log(line);
  const built = await step("build", async () => {
    const { path, bytes } = await build();
    return `${path} ${(bytes / 1e6).toFixed(0)} MB`;
  });
  if (!built) finish();
}
await Promise.all(checks);

rmSync(CACHE, { recursive: true, force: true });
mkdirSync(CACHE, { recursive: true });
const runs = plannedRuns().map(async (options, i) => {
  const report = `${CACHE}/junit-${i}.xml`;
  return { report, isSuccess: await runTests(report, options) };
});
for (const { report, isSuccess } of await Promise.all(runs)) {
  try {
    conclude(readReport(report), isSuccess);
  } catch (error) {
    failed++;
    console.log(error instanceof Error ? error.message : String(error));
  }
}
if (process.env["KAPACITOR_TEST_REQUIRE"] === "1" && skipped > 0) {
  console.log(`KAPACITOR_TEST_REQUIRE=1: ${skipped} skipped tests count as failed`);
  failed += skipped;
  skipped = 0;
}
finish();

/** True if any selected test needs the compiled binary. */
function wantsProgram(paths: readonly string[]): boolean {
  const files = new Bun.Glob("test/{docs,e2e,packages,released}/**/*.test.ts").scanSync();
  return [...files].some((file) => paths.some((path) => file.includes(path)));
}

/** Returns the options of each test runner. The runners work at the same time. */
function plannedRuns(): readonly (readonly string[])[] {
  const parallel = (workers: number): readonly string[] => [
    `--parallel=${workers}`,
    "--parallel-delay=0",
    `--timings=${TIMES}`,
  ];
  if (flags.has("--full") || rest.length > 0) return [[...parallel(WORKERS), ...rest]];
  const quick = SLOW_TESTS.map((file) => `--path-ignore-patterns=${file}`);
  if (flags.has("--times")) return [[...parallel(WORKERS), "--update-timings", ...quick]];
  return [
    [...parallel(WORKERS - 1), ...quick, `--path-ignore-patterns=${SIMULATOR}/**`],
    [`--timeout=${TEST_TIMEOUT_MS}`, ...quick, `./${SIMULATOR}`],
  ];
}

async function runTests(report: string, options: readonly string[]): Promise<boolean> {
  const run = Bun.spawn(
    [process.execPath, "test", "--reporter=junit", `--reporter-outfile=${report}`, ...options],
    {
      stdout: "inherit",
      stderr: "inherit",
      env: { ...process.env, ...(flags.has("--full") ? { KAPACITOR_TEST_FULL: "1" } : {}) },
    },
  );
  return (await run.exited) === 0;
}

/** Counts the results, deletes the logs of passed files, and repeats the failures at the end. */
function conclude(report: TestReport, isSuccess: boolean): void {
  const { tests, failures, skips, files } = report;
  passed += tests - failures.length - skips;
  failed += failures.length;
  skipped += skips;
  if (tests === 0) console.log("no test was run");
  if (tests === 0 || (!isSuccess && failures.length === 0)) failed++;
  const broken = new Set(failures.map(({ file }) => file));
  for (const { name } of files) {
    const logs = logsOf(name);
    if (logs !== undefined && !broken.has(name)) rmSync(logs, { recursive: true, force: true });
  }
  if (flags.has("--times")) console.log(slowest(report));
  for (const { file, name, text } of failures) {
    const logs = logsOf(file);
    const hint = logs !== undefined && existsSync(logs) ? `\nlogs of its daemons: ${logs}` : "";
    console.log(`FAIL  ${file}: ${name}\n${text}${hint}`);
  }
}
