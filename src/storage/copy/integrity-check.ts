/** Finds what is broken in a database file that nobody has open, without changing anything beside it either. */

import { constants, Database } from "bun:sqlite";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { errorMessage } from "#lib/errors.ts";

/**
 * Returns the first fault that SQLite's own check finds, in one line. Values have no checksum, so damage inside them is
 * not found.
 */
export function damageOf(path: string): string | undefined {
  // Without it, SQLite would want to make a log beside the file.
  const address = `${pathToFileURL(resolve(path)).href}?immutable=1`;
  try {
    const flags = constants.SQLITE_OPEN_READONLY | constants.SQLITE_OPEN_URI;
    const database = new Database(address, flags);
    try {
      const check = database.prepare<{ integrity_check: string }, []>("PRAGMA integrity_check(1)");
      const found = check.get()?.integrity_check ?? "";
      check.finalize();
      return found === "ok" ? undefined : found.replace(/^\*\*\*.*\n/, "");
    } finally {
      database.close();
    }
  } catch (cause) {
    return errorMessage(cause);
  }
}
