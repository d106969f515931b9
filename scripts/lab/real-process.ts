/** A third-party program that a test can kill and restart. Its output goes to the test's logs. */

import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { daemonLog } from "./daemon-log.ts";
import { programPath } from "./real-server.ts";
import { until } from "./until.ts";

export interface Launch {
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Returns `true` once the program is ready. A rejection means that it is not ready yet. */
  readonly isUp: () => unknown;
  /** For a program that takes longer to start than the usual timeout of a wait. */
  readonly boundMs?: number;
}

export class RealProcess {
  readonly directory: string;
  readonly #program: string;
  readonly #path: string;
  readonly #logPath: string;
  #launch: Launch | undefined;
  #child: Bun.Subprocess | undefined;

  constructor(program: string, path = programPath(program) ?? program) {
    this.#program = program;
    this.#path = path;
    this.directory = mkdtempSync(join(tmpdir(), `${program}-`));
    this.#logPath = daemonLog(program) ?? this.path("output.log");
  }

  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  path(name: string): string {
    return join(this.directory, name);
  }

  /** Writes a file into the program's directory, and returns its path. */
  write(name: string, text: string): string {
    writeFileSync(this.path(name), text);
    return this.path(name);
  }

  log(): string {
    return readFileSync(this.#logPath, "utf8");
  }

  /** Without an argument, restarts the program as it was last started. */
  async start(launch = this.#launch): Promise<void> {
    if (launch === undefined) throw new Error(`${this.#program} has never been started`);
    this.#launch = launch;
    const log = openSync(this.#logPath, "a");
    const child = Bun.spawn([this.#path, ...launch.args], {
      cwd: this.directory,
      env: { ...process.env, ...launch.env },
      stdin: "ignore",
      stdout: log,
      stderr: log,
    });
    closeSync(log);
    this.#child = child;
    const isUp = async (): Promise<unknown> => {
      if (child.exitCode !== null) {
        const tail = this.log().slice(-2_000);
        throw new Error(`${this.#program} exited with code ${child.exitCode}:\n${tail}`);
      }
      try {
        return await launch.isUp();
      } catch (error) {
        return error;
      }
    };
    await until(`${this.#program} is up`, isUp, launch.boundMs);
  }

  async stop(signal: "SIGKILL" | "SIGTERM" = "SIGKILL"): Promise<void> {
    this.#child?.kill(signal);
    await this.#child?.exited;
    this.#child = undefined;
  }

  async close(): Promise<void> {
    await this.stop();
    rmSync(this.directory, { recursive: true, force: true });
  }
}
