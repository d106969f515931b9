/** Hides the programs of this machine that the default tier does not declare. */

import { chmodSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DEFAULT_PROGRAMS } from "../lab/programs.ts";
import { programPath } from "../lab/real-server.ts";

let directory: string | undefined;

/** Call it after the programs are installed. */
export function restrictedEnvironment(): Readonly<Record<string, string>> {
  directory ??= linkPrograms();
  return { PATH: directory, KAPACITOR_TEST_PROGRAMS: "default" };
}

function linkPrograms(): string {
  const links = mkdtempSync(join(tmpdir(), "kapacitor-programs-"));
  process.on("exit", () => rmSync(links, { recursive: true, force: true }));
  // Some tests run programs as another user.
  chmodSync(links, 0o755);
  for (const program of DEFAULT_PROGRAMS) {
    const path = programPath(program);
    if (path !== null) symlinkSync(path, join(links, program));
  }
  return links;
}
