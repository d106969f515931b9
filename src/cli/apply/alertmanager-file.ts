/** Finds and reads the `alertmanager.yml` that `apply` and `diff` are given. */

import { existsSync, readFileSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import type { DeclaredDefinition } from "#api/definitions.ts";
import { ALERTMANAGER_FILES } from "#definitions/alertmanager.ts";

/** True for a file with the usual name or with a route tree. Other files are not accepted alone. */
export function isAlertmanagerFile(path: string): boolean {
  if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) return false;
  return /^alertmanager/.test(basename(path)) || /^\W?route\W?:/m.test(readFileSync(path, "utf8"));
}

/** `path` is the file itself, or a directory that may have one. */
export function findAlertmanagerFile(path: string): string | undefined {
  if (isAlertmanagerFile(path)) return path;
  return ALERTMANAGER_FILES.map((name) => join(path, name)).find((file) => existsSync(file));
}

/** Throws `Error` with the file and line. */
export async function readAlertmanagerFile(
  path: string,
): Promise<{ readonly declared: DeclaredDefinition; readonly notes: readonly string[] }> {
  const { checkAlertmanagerFiles } = await import("#daemon/offline/alertmanager-files.ts");
  const { notes, source } = checkAlertmanagerFiles(path);
  // This machine's directory means nothing to the server.
  const { directory: _, ...body } = source;
  return { declared: { kind: "alertmanager", path: source.file, body }, notes };
}
