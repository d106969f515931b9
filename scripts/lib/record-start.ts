/**
 * `build --record`: records the functions that run at startup, to order the binary's bytecode.
 *
 * The runtime lists the hashes of all functions, the executed ones first. Only those are kept,
 * which is a twentieth of the list with the same benefit. A changed function gets a new hash and is
 * placed after the recorded ones, so an old list remains mostly effective.
 */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

/** The list of function hashes. Stale entries are harmless. */
export const ORDER_PATH = "scripts/lib/start.order";

/** Matches the format version and the functions, modules and names that were used. */
const USED = /^[vFMN]/;

/** Starts and stops a daemon in an empty directory and writes `ORDER_PATH`. */
export async function recordStart(binary: string): Promise<void> {
  // lab.ts reads this variable on load.
  process.env["KAPACITOR_BINARY"] = resolve(binary);
  const { Member } = await import("../lab/lab.ts");
  const directory = mkdtempSync(join(tmpdir(), "kapacitor-record-"));
  const recorded = join(directory, "start.order");
  const launch = ["env", `BUN_BYTECODE_ORDER_OUT=${recorded}`];
  try {
    const member = await Member.create({ name: "record", host: "127.0.0.1", directory, launch });
    await member.kill("SIGTERM");
    const lines = readFileSync(recorded, "utf8").split("\n");
    writeFileSync(ORDER_PATH, `${lines.filter((line) => USED.test(line)).join("\n")}\n`);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
