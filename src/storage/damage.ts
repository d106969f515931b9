/** The advice that every message about a damaged database ends with. */

import { errorCode } from "#lib/errors.ts";

export const HOW_TO_RESTORE =
  "To restore a backup, stop the server, move the database and its -wal file away, and run " +
  "kapacitor restore BACKUP. Without a backup, the server then starts empty";

/** The advice as a further sentence if SQLite reports damage, and otherwise nothing. */
export function restoreHintFor(cause: unknown): string {
  return /^SQLITE_(CORRUPT|NOTADB)/.test(errorCode(cause)) ? `. ${HOW_TO_RESTORE}` : "";
}
