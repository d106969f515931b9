/**
 * The default places of data: all in `data_dir`.
 *
 * Former releases kept the database and the recordings under the user's or the working directory, whatever `data_dir` was. Data
 * that is still there, and not in `data_dir`, is used there.
 */

import { join } from "node:path";
import type { ConfigDraft } from "../read-file.ts";

/** Paths that follow `data_dir`, and their names in it. */
const PLACES = [
  ["storage", "boltdb", "kapacitor.db"],
  ["replay", "dir", "replay"],
  ["task", "dir", "tasks"],
] as const;

type Says = (section: string, key: string) => boolean;

/** Puts what the file leaves out under the user's directory. */
export function rootPaths(draft: ConfigDraft, root: string, isWritten: Says): void {
  const all = [["", "data_dir", ""], ["load", "dir", "load"], ...PLACES] as const;
  for (const [section, key, name] of all) {
    if (!isWritten(section, key)) set(draft, section, key, join(root, name));
  }
}

/** Changes the draft in place; gives a line for the log when the database is elsewhere. */
export function placeData(
  draft: ConfigDraft,
  options: { readonly isSaid: Says; readonly exists: (path: string) => boolean },
): readonly string[] {
  const { isSaid, exists } = options;
  const root = get(draft, "", "data_dir");
  if (!isSaid("", "data_dir") || root === "") return [];
  const notes: string[] = [];
  for (const [section, key, name] of PLACES) {
    if (isSaid(section, key)) continue;
    const own = join(root, name);
    const former = get(draft, section, key);
    const isFormer = !exists(own) && exists(former);
    if (!isFormer) set(draft, section, key, own);
    else if (section === "storage") {
      notes.push(
        `the database is ${former}, where it was before; to begin anew in data_dir, set [storage] boltdb = ${JSON.stringify(own)}`,
      );
    }
  }
  return notes;
}

function get(draft: ConfigDraft, section: string, key: string): string {
  const values = draft.get(section);
  return values === undefined || Array.isArray(values) ? "" : String(values[key] ?? "");
}

function set(draft: ConfigDraft, section: string, key: string, value: string): void {
  const values = draft.get(section);
  if (values !== undefined && !Array.isArray(values)) values[key] = value;
}
