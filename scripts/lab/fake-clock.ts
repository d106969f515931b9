/** Shifts the wall clock of real processes with libfaketime. Monotonic clocks are not affected. */

import { existsSync, readdirSync } from "node:fs";

/** Where Debian puts the library, by architecture. */
function library(): string | undefined {
  for (const folder of readdirSync("/usr/lib", { withFileTypes: true })) {
    const path = `/usr/lib/${folder.name}/faketime/libfaketimeMT.so.1`;
    if (folder.isDirectory() && existsSync(path)) return path;
  }
  return undefined;
}

/** The reason why clocks cannot be set here, or `undefined`. */
export function fakeClockProblem(): string | undefined {
  if (process.platform !== "linux") return "libfaketime is used on Linux only";
  return library() === undefined ? "faketime is not installed" : undefined;
}

/** The command prefix that shifts a program's wall clock by an offset such as `+1h` or `-90m`. */
export function fakeClock(offset: string): readonly string[] {
  return [...preload(), `FAKETIME=${offset}`];
}

/** Like `fakeClock`, but rereads the offset from a file every second, so the clock can jump. */
export function fakeClockFile(path: string): readonly string[] {
  return [...preload(), `FAKETIME_TIMESTAMP_FILE=${path}`, "FAKETIME_CACHE_DURATION=1"];
}

const preload = (): readonly string[] => [
  "env",
  `LD_PRELOAD=${library()}`,
  "FAKETIME_DONT_FAKE_MONOTONIC=1",
];
