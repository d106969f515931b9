/**
 * Runs a backtest in a process of its own, which is this program again: it is given less of the processor than the daemon, and
 * ended when it holds too much memory or nobody waits for it.
 */

import { readFileSync, statSync } from "node:fs";
import { setPriority } from "node:os";
import type { Clock } from "#lib/clock.ts";
import { encodeJson } from "#lib/formats/json.ts";
import type { BacktestDeps, BacktestJob } from "#tasks/backtest/backtest-service.ts";
import { BACKTEST_MEMORY_BYTES_MAX, REPORT_BYTES_MAX } from "#tasks/backtest/limits.ts";
import { thisProgram } from "./this-program.ts";

/** As `nice` counts: the least of 19 steps down would starve beside a busy daemon. */
const NICE = 10;
/** Between two looks at its memory, ms. */
const LOOK_MS = 100;
const PAGE_BYTES = 4096;

export function backtestProcess(clock: Clock): BacktestDeps["runInChildProcess"] {
  return async (job, signal) => {
    signal.throwIfAborted();
    const { TZ } = process.env;
    const child = Bun.spawn([...thisProgram(), "kapacitor", "-output", "json", "__backtest"], {
      stdin: new Blob([encodeJson(job)]),
      stdout: "ignore",
      stderr: "pipe",
      // The rest of the daemon's environment is not its business.
      env: { PATH: process.env["PATH"] ?? "", ...(TZ === undefined ? {} : { TZ }) },
    });
    const end = (): void => child.kill("SIGKILL");
    signal.addEventListener("abort", end);
    let isTooLarge = false;
    const watch = (): void => {
      if (child.exitCode !== null || child.killed) return;
      isTooLarge = residentBytes(child.pid) > BACKTEST_MEMORY_BYTES_MAX;
      if (isTooLarge) end();
      else cancel = clock.after(LOOK_MS, watch);
    };
    let cancel = clock.after(LOOK_MS, watch);
    try {
      quieten(child.pid);
      const said = await new Response(child.stderr).text();
      const code = await child.exited;
      if (isTooLarge) throw new Error("it needs too much memory: choose a shorter time");
      if (code !== 0) throw new Error(reasonIn(said));
      return readReport(job);
    } finally {
      cancel();
      signal.removeEventListener("abort", end);
      end();
    }
  };
}

function readReport({ report }: BacktestJob): Uint8Array<ArrayBuffer> {
  if (statSync(report).size > REPORT_BYTES_MAX) throw new Error("the report is too long");
  return new Uint8Array(readFileSync(report));
}

function quieten(pid: number): void {
  try {
    setPriority(pid, NICE);
  } catch {
    // It has ended already, or the system does not let us.
  }
}

/** 0 where the system does not say. */
function residentBytes(pid: number): number {
  try {
    return Number(readFileSync(`/proc/${pid}/statm`, "utf8").split(" ")[1]) * PAGE_BYTES;
  } catch {
    return 0;
  }
}

function reasonIn(said: string): string {
  const line = said.trim().split("\n").at(-1) ?? "";
  try {
    const { error } = JSON.parse(line) as { readonly error?: unknown };
    if (typeof error === "string") return error;
  } catch {
    // Not its own words: it was ended from outside, or the runtime failed.
  }
  return line === "" ? "its process was ended" : line;
}
