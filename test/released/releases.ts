/** The released commits, and their binaries. */

import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

/** Oldest first. Each has a folder beside this file. */
export const RELEASED = [
  "0ee3ea4",
  "d366eeb",
  "f2cf52c",
  "cec9cc8",
  "cd546f5",
  "d4dcae1",
  "da2b886",
  "a6af5d8",
];

/** Builds a release from the repository's history, once per checkout. */
export async function binaryOf(release: string): Promise<string> {
  const cache = resolve(".cache/released", release);
  const binary = join(cache, "kapacitor");
  if (existsSync(binary)) return binary;
  const source = mkdtempSync(join(tmpdir(), "kapacitor-released-"));
  try {
    await Bun.$`git archive -o ${source}/source.tar ${release}`.quiet();
    symlinkSync(resolve("node_modules"), join(source, "node_modules"));
    await Bun.$`tar -xf source.tar && ${process.execPath} scripts/build.ts`.cwd(source).quiet();
    mkdirSync(cache, { recursive: true });
    // Another test file may be building or running the same release.
    await Bun.$`cp ${source}/dist/kapacitor ${binary}.${process.pid}`;
    renameSync(`${binary}.${process.pid}`, binary);
    return binary;
  } finally {
    rmSync(source, { recursive: true });
  }
}

/** A `launch` prefix that runs a release instead of the current binary. */
export async function launcherOf(release: string): Promise<readonly string[]> {
  return ["sh", "-c", 'shift; exec "$0" "$@"', await binaryOf(release)];
}
