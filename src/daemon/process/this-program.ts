/** Builds the command that starts this program again as another process. */

import { join } from "node:path";

declare const BUILD_BUNDLED: boolean | undefined;

/**
 * Returns the command without its arguments, both for a compiled binary and for running from
 * source.
 */
export function thisProgram(): readonly string[] {
  const runtime = [process.execPath, ...process.execArgv];
  if (typeof BUILD_BUNDLED === "undefined") {
    return [...runtime, join(import.meta.dir, "../../main.ts")];
  }
  const [, script = ""] = process.argv;
  return script.startsWith("/$bunfs/") ? [process.execPath] : [...runtime, script];
}
