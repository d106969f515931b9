/**
 * Keeps daemon logs per test file, outside temporary directories, so that they survive a failure.
 * `./scripts/test` deletes the logs of files that passed.
 */

import { mkdirSync, rmSync } from "node:fs";
import { join, relative, resolve } from "node:path";

const ROOT = resolve(import.meta.dir, "../..");
const LOGS = join(ROOT, ".cache/test/logs");

const folder = logsOf(relative(ROOT, Bun.main));
let daemons = 0;

/** The log folder of a test file, or `undefined` for any other file. */
export function logsOf(file: string): string | undefined {
  const [, path] = /^test\/(.+)\.test\.ts$/.exec(file) ?? [];
  return path === undefined ? undefined : join(LOGS, path);
}

/** A new file for a daemon of this name, or `undefined` outside tests. */
export function daemonLog(name: string): string | undefined {
  if (folder === undefined) return undefined;
  if (daemons === 0) rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  daemons++;
  return join(folder, `${String(daemons).padStart(2, "0")}-${name}.log`);
}

/** A pointer to the logs for failure messages. Empty if no daemon was started. */
export function daemonLogs(): string {
  return daemons === 0 || folder === undefined ? "" : `\nlogs of the daemons: ${folder}`;
}
