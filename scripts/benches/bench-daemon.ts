/** The daemon under test: a single member in a temporary directory, which is removed at the end. */

import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BINARY, Member, until } from "../lab/lab.ts";
import { atExit, CPU_TICK_SECONDS, cpuSeconds, memoryMiB, resetPeak } from "./bench-process.ts";

export const DATABASE = "bench";
const START_BOUND_MS = 60_000;

/** Counter values by node and counter name, as in the task's `stats.node-stats`. */
export type Counters = Readonly<Record<string, Readonly<Record<string, number>>>>;

export interface DaemonOptions {
  readonly influxUrl?: string;
  /** Configuration overrides, as NAME=VALUE. */
  readonly environment?: readonly string[];
  /** A data directory that the daemon gets a copy of. */
  readonly data?: string;
  /** Extra configuration. */
  readonly config?: string;
  /** A command prefix for the first process. */
  readonly launch?: readonly string[];
}

/** Hooks for every daemon process that a benchmark starts. `./scripts/profile` uses them. */
export interface DaemonWatch {
  /** Command prefix for the next process. */
  launch(): readonly string[];
  /** Called just before the daemon is stopped. */
  ending(daemon: BenchDaemon): Promise<void>;
}

let watch: DaemonWatch | undefined;

export function watchDaemons(watcher: DaemonWatch): void {
  watch = watcher;
}

/** Runs a command of the binary, and returns its CPU seconds. A watched binary is a source file. */
async function runBinary(...args: readonly string[]): Promise<number> {
  const runtime = watch === undefined ? [] : [process.execPath];
  const run = Bun.spawn([...runtime, BINARY, ...args], { stdout: "ignore", stderr: "pipe" });
  const [errors, code] = await Promise.all([new Response(run.stderr).text(), run.exited]);
  if (code !== 0) throw new Error(`kapacitor ${args.join(" ")}: exit ${code}\n${errors}`);
  return Number(run.resourceUsage()?.cpuTime.total) / 1e6;
}

export class BenchDaemon implements AsyncDisposable {
  readonly #member: Member;
  readonly #keep: () => void;

  private constructor(member: Member) {
    this.#member = member;
    this.#keep = atExit(() => {
      if (member.pid > 0) process.kill(member.pid, "SIGKILL");
      rmSync(member.directory, { recursive: true, force: true });
    });
  }

  static async start({
    data,
    influxUrl,
    environment = [],
    config = "",
    launch: prefix = [],
  }: DaemonOptions = {}): Promise<BenchDaemon> {
    const directory = mkdtempSync(join(tmpdir(), "kapacitor-bench-"));
    if (data !== undefined) cpSync(data, directory, { recursive: true });
    const influx = influxUrl === undefined ? {} : { influxUrl };
    const around = [...prefix, ...(watch?.launch() ?? [])];
    const launch = environment.length === 0 ? around : ["env", ...environment, ...around];
    const options = { name: "bench", host: "127.0.0.1", directory, launch, config, ...influx };
    return new BenchDaemon(await Member.create(options));
  }

  get url(): string {
    return this.#member.url;
  }

  get pid(): number {
    return this.#member.pid;
  }

  /** The command prefix of the running process. */
  get launch(): readonly string[] {
    return this.#member.launch;
  }

  get directory(): string {
    return this.#member.directory;
  }

  cpuSeconds(): number {
    return cpuSeconds(this.pid);
  }

  /** CPU time since `before`. At least one clock tick, so that a rate is never infinite. */
  cpuSecondsSince(before: number): number {
    return Math.max(CPU_TICK_SECONDS, this.cpuSeconds() - before);
  }

  memoryMiB(which: "now" | "peak" = "now"): number {
    return memoryMiB(this.pid, which);
  }

  resetPeak(): void {
    resetPeak(this.pid);
  }

  /** Adds another daemon to this one's cluster. */
  async addMember(other: BenchDaemon): Promise<void> {
    await runBinary("kapacitorctl", "member", "list", "-url", other.url);
    await runBinary("kapacitorctl", "member", "add", "-url", this.url, other.#member.rpcAddress);
  }

  /** Runs a `kapacitor` command against the daemon, and returns the command's CPU seconds. */
  command(...args: readonly string[]): Promise<number> {
    return runBinary("-url", this.url, ...args);
  }

  /** Defines and enables a task. Throws if the daemon rejects it. */
  async define(id: string, script: string, type: "stream" | "batch" = "stream"): Promise<void> {
    const dbrps = [{ db: DATABASE, rp: "autogen" }];
    await this.request("/tasks", { id, type, dbrps, script, status: "enabled" });
  }

  async counters(task: string): Promise<Counters> {
    const answer = await this.request(`/tasks/${task}?fields=stats`);
    const stats: unknown = Reflect.get(Object(answer), "stats");
    return (Reflect.get(Object(stats), "node-stats") ?? {}) as Counters;
  }

  /** Sends a GET, or a POST if there is a body. Throws unless the status is 2xx. */
  async request(path: string, body?: object): Promise<unknown> {
    const request = body && { method: "POST", body: JSON.stringify(body) };
    const answer = await fetch(`${this.url}/kapacitor/v1${path}`, request);
    const text = await answer.text();
    if (!answer.ok) throw new Error(`${path}: ${answer.status} ${text.slice(0, 300)}`);
    return text === "" ? undefined : JSON.parse(text);
  }

  /** Waits until the task's counters meet the condition. Throws with the counters on timeout. */
  async untilCounters(
    task: string,
    boundMs: number,
    holds: (counters: Counters) => boolean,
  ): Promise<Counters> {
    let seen: Counters = {};
    try {
      await until(
        `counters of ${task}`,
        async () => {
          seen = await this.counters(task);
          return holds(seen);
        },
        boundMs,
      );
    } catch (error) {
      throw new Error(`${error instanceof Error ? error.message : error} ${JSON.stringify(seen)}`);
    }
    return seen;
  }

  async stop(signal: NodeJS.Signals): Promise<number> {
    if (this.pid > 0) await watch?.ending(this);
    return this.#member.kill(signal);
  }

  /** Restarts the daemon with the same data. Returns the time until `/ping` responds, in ms. */
  async restart(): Promise<number> {
    this.#member.launch = watch?.launch() ?? [];
    const start = performance.now();
    const [ms] = await Promise.all([this.#firstPing(start), this.#member.start()]);
    return ms;
  }

  async #firstPing(start: number): Promise<number> {
    for (;;) {
      const ms = performance.now() - start;
      const answer = await fetch(`${this.url}/kapacitor/v1/ping`).catch(() => undefined);
      if (answer?.status === 204) return performance.now() - start;
      if (ms > START_BOUND_MS) throw new Error("the daemon does not answer");
      await Bun.sleep(1);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop("SIGKILL");
    this.#keep();
    rmSync(this.#member.directory, { recursive: true, force: true });
  }
}
