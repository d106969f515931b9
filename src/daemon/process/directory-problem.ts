/** Explains why the data directory cannot be used, and what its operator can do about that. */

import { existsSync } from "node:fs";
import { userInfo } from "node:os";
import { dirname } from "node:path";
import { errorCode, errorMessage, isDiskFull } from "#lib/errors.ts";
import { shellWord } from "#lib/formats/shell-word.ts";

export function directoryProblem(directory: string, error: unknown, user = userName()): string {
  const code = errorCode(error);
  const path = shellWord(directory);
  if (code === "EACCES" || code === "EPERM") {
    const command = existsSync(directory)
      ? `chown -R ${user} ${path}`
      : `install -d -o ${user} ${path}`;
    return `the user ${user} has no write permission there; run as root: ${command}`;
  }
  if (isDiskFull(error)) return `the disk or its quota is full; free some space in ${directory}`;
  if (code === "EROFS") return `the file system is read-only; mount ${directory} for writing`;
  if (code === "ENOTDIR") return `${directory} is a file; data_dir must be a folder`;
  if (code === "ENOENT") return `there is no folder ${dirname(directory)}; make it first`;
  return errorMessage(error);
}

/** In a container, the user may have an ID but no name. */
function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return String(process.getuid?.() ?? "");
  }
}
