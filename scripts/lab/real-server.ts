/** Starts and stops a server from a Debian package, in a temporary directory. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { checkDeclared, SEARCH_PATH } from "./programs.ts";
import { until } from "./until.ts";

/**
 * The reason why tests with this program cannot run here, or `undefined`. Throws when
 * KAPACITOR_TEST_REQUIRE=1, and if the tier does not declare the program.
 */
export function missingProgram(program: string, needsRoot = false): string | undefined {
  checkDeclared(program);
  const isThere = programPath(program) !== null;
  if (isThere && (!needsRoot || process.getuid?.() === 0)) return undefined;
  return skipReason(isThere ? `only root may start ${program}` : `no ${program} on the PATH`);
}

/** Returns the reason, or throws it under KAPACITOR_TEST_REQUIRE=1. */
export function skipReason(reason: string): string {
  if (process.env["KAPACITOR_TEST_REQUIRE"] === "1") throw new Error(reason);
  return reason;
}

export function programPath(program: string): string | null {
  return Bun.which(program, { PATH: SEARCH_PATH });
}

/** Debian renames Alertmanager. One with its own name is usually newer. */
export const ALERTMANAGER =
  programPath("alertmanager") === null ? "prometheus-alertmanager" : "alertmanager";

export interface RealServer {
  readonly directory: string;
  close(): Promise<void>;
}

/** `prepare` writes the configuration into the directory and returns the arguments. */
export async function startServer(
  program: string,
  prepare: (directory: string) => readonly string[],
  isUp: (directory: string) => unknown,
): Promise<RealServer> {
  const directory = mkdtempSync(join(tmpdir(), `${basename(program)}-`));
  const command = [programPath(program) ?? program, ...prepare(directory)];
  const child = Bun.spawn(command, { stdin: "ignore", stdout: "ignore", stderr: "ignore" });
  const close = async (): Promise<void> => {
    child.kill("SIGKILL");
    await child.exited;
    rmSync(directory, { recursive: true, force: true });
  };
  try {
    await until(`${program} is up`, () => {
      if (child.exitCode !== null) throw new Error(`${program} exited with code ${child.exitCode}`);
      return isUp(directory);
    });
  } catch (error) {
    await close();
    throw error;
  }
  return { directory, close };
}
