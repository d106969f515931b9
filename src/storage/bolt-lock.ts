/**
 * The original's database, before its place is taken: who has it open, and keeping it under another name.
 *
 * The original holds a lock of the system on its file (`flock`), which this runtime cannot ask for; Linux lists all of them.
 */

import {
  linkSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  type Stats,
  statSync,
} from "node:fs";

/** The process that has the file open and locked, or `undefined`: none, or this system does not say. */
export function lockHolder(path: string): number | undefined {
  let locks: string;
  try {
    locks = readFileSync("/proc/locks", "utf8");
  } catch {
    return undefined;
  }
  const file = realpathSync(path);
  const { ino } = statSync(file);
  // 1: FLOCK  ADVISORY  WRITE 4242 fd:01:131074 0 EOF
  const lines = locks.matchAll(/^\d+: FLOCK +\w+ +WRITE (\d+) \w+:\w+:(\d+) /gm);
  const pids = [...lines].filter(([, , inode]) => inode === String(ino)).map(([, pid]) => pid);
  // Another file system may have a file of this number.
  return pids.map(Number).find((pid) => hasOpen(pid, file));
}

function hasOpen(pid: number, file: string): boolean {
  const directory = `/proc/${pid}/fd`;
  try {
    return readdirSync(directory).some((name) => target(`${directory}/${name}`) === file);
  } catch {
    // Another user's process does not show its files; the lock alone then counts.
    return true;
  }
}

function target(link: string): string {
  try {
    return readlinkSync(link);
  } catch {
    return "";
  }
}

/** Gives the file a second name, so that it outlives its first. Throws when another file has that name. */
export function keepUnder(path: string, kept: string): void {
  try {
    linkSync(path, kept);
  } catch (error) {
    // A start that was cut short may have done this already.
    if (!isSameFile(statSync(path), statSync(kept, { throwIfNoEntry: false }))) throw error;
  }
}

function isSameFile(a: Stats, b: Stats | undefined): boolean {
  return a.ino === b?.ino && a.dev === b.dev;
}
