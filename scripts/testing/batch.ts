/** Runs test files in one process, and collects its results. */

import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync } from "node:fs";
import { relative, resolve } from "node:path";
import { leakedLines, logsOf } from "../lab/daemon-log.ts";
import { timeoutOf } from "../lab/time-limits.ts";
import { readReport, type TestReport } from "./report.ts";
import { restrictedEnvironment } from "./restricted-path.ts";
import { UNIT_TEST_SETTINGS } from "./runtime-settings.ts";
import { folderOf, needsBinary, needsMorePrograms } from "./tiers.ts";

const OUTPUT = ".cache/test/output";
const MEMORY_MIB_MAX = 2048;
const SHOWN_LINES = 120;
const SHOWN_COLUMNS = 400;
const NO_REPORT: TestReport = { tests: 0, skipped: [], failures: [], files: [], cases: [] };

export interface BatchOptions {
  readonly isFullSize: boolean;
  /** Runs only a few of the cases that repeat a test. See `test/support/tier.ts`. */
  readonly isDefaultTier?: boolean;
  readonly seed?: number;
  /** Stops the process and its children. */
  readonly signal?: AbortSignal;
}

export interface BatchResult {
  readonly name: string;
  readonly report: TestReport;
  /** One line for each failed test, or for the failure of the process. */
  readonly failures: readonly string[];
  /** The end of the output, the paths of the logs, and the command that repeats the run. */
  readonly details: string;
  readonly cpuSeconds: number;
  /** The peak of the test process or of its largest child. */
  readonly memoryMib: number;
}

let batches = 0;
/** The files to which `test/support/preload.ts` writes in each running process, oldest first. */
const progressFiles = new Set<string>();

/** Returns the test files that each running process has begun. The last one is still running. */
export function begunFiles(): readonly (readonly string[])[] {
  return [...progressFiles].filter(existsSync).map((path) =>
    readFileSync(path, "utf8")
      .trim()
      .split("\n")
      .map((file) => relative(".", file)),
  );
}

export async function runBatch(
  files: readonly string[],
  { isDefaultTier, isFullSize, seed, signal }: BatchOptions,
): Promise<BatchResult> {
  const [first = ""] = files;
  const name = files.length === 1 ? first : [...new Set(files.map(folderOf))].join(" ");
  mkdirSync(OUTPUT, { recursive: true });
  const path = `${OUTPUT}/${process.pid}-${++batches}`;
  const output = openSync(`${path}.log`, "w");
  const progress = resolve(`${path}.progress`);
  progressFiles.add(progress);
  const child = Bun.spawn(
    [
      process.execPath,
      "test",
      "--only-failures",
      "--reporter=junit",
      `--reporter-outfile=${path}.xml`,
      `--timeout=${Math.max(...files.map((file) => timeoutOf(file, isFullSize)))}`,
      ...(signal === undefined ? [] : ["--no-orphans"]),
      ...files.map((file) => `./${file}`),
    ],
    {
      stdio: ["ignore", output, output],
      env: {
        ...process.env,
        // Servers and packaging tools call many programs of their own, so they keep the whole PATH.
        ...(needsMorePrograms(first) ? {} : restrictedEnvironment()),
        // Logs and cron schedules use local time. A test that needs another zone sets it itself.
        TZ: "UTC",
        KAPACITOR_TEST_PROGRESS: progress,
        KAPACITOR_TEST_TIER: isDefaultTier ? "default" : "",
        ...(isDefaultTier && !needsBinary(first) ? UNIT_TEST_SETTINGS : {}),
        ...(isFullSize ? { KAPACITOR_TEST_FULL: "1" } : {}),
        ...(seed === undefined ? {} : { KAPACITOR_TEST_SEED: String(seed) }),
      },
      ...(signal === undefined ? {} : { signal }),
    },
  );
  closeSync(output);
  const code = await child.exited;
  progressFiles.delete(progress);
  rmSync(progress, { force: true });
  const usage = child.resourceUsage();
  const memoryMib = Math.round((usage?.maxRSS ?? 0) / 2 ** 20);
  const report = existsSync(`${path}.xml`) ? readReport(`${path}.xml`) : NO_REPORT;
  rmSync(`${path}.xml`, { force: true });

  const failures = report.failures.map((failure) => `${failure.file}: ${failure.name}`);
  const isStopped = signal?.aborted === true;
  if (code !== 0 && failures.length === 0 && !isStopped)
    failures.push(`${name}: the process exited with ${child.signalCode ?? code}`);
  if (memoryMib > MEMORY_MIB_MAX && !isFullSize)
    failures.push(`${name}: used ${memoryMib} MiB of memory, and the limit is ${MEMORY_MIB_MAX}`);
  for (const line of files.flatMap(leakedLines).slice(0, SHOWN_LINES))
    failures.push(`${name}: a daemon logged a secret: ${line.slice(0, SHOWN_COLUMNS)}`);

  const logs = [`${path}.log`, ...files.flatMap((file) => logsOf(file) ?? [])].filter(existsSync);
  const variable = seed === undefined ? "" : `KAPACITOR_TEST_SEED=${seed} `;
  const details = [
    ...readFileSync(`${path}.log`, "utf8")
      .trim()
      .split("\n")
      .slice(-SHOWN_LINES)
      .map((line) => line.slice(0, SHOWN_COLUMNS)),
    ...failures,
    `logs: ${logs.join(" ")}`,
    `to reproduce: ${variable}./scripts/test ${isFullSize ? "--full-size " : ""}${name}`,
  ].join("\n");
  if (failures.length === 0) for (const log of logs) rmSync(log, { recursive: true, force: true });
  const cpuSeconds = Number(usage?.cpuTime.total ?? 0) / 1e6;
  return { name, report, failures, details, cpuSeconds, memoryMib };
}
