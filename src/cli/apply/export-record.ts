/**
 * The file in which `export` records the version of each file that it wrote or found current. A file
 * that still has that version is unedited, on any server and in any clone.
 */

import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import { versionOf } from "#definitions/exported-routes.ts";
import { errorMessage } from "#lib/errors.ts";
import { readUserText } from "#lib/formats/user-text.ts";
import { fileCall } from "../environment.ts";

export const RECORD_FILE = ".kapacitor-export";
const FORMAT = 1;

const Stored = Type.Object({
  format: Type.Literal(FORMAT),
  files: Type.Record(Type.String(), Type.Object({ version: Type.String() })),
});

/** By relative path. The entries and fields of later releases are kept. */
export type ExportRecord = ReadonlyMap<string, { readonly version: string }>;

/** Git may convert line endings, which is not an edit. */
export const recordedVersionOf = (text: string): string => versionOf(text.replaceAll("\r\n", "\n"));

/** Returns `undefined` if there is no record. Throws `Error` if the record is invalid. */
export function readRecord(directory: string): ExportRecord | undefined {
  const path = join(directory, RECORD_FILE);
  if (!existsSync(path)) return undefined;
  const text = fileCall(path, () => readUserText(readFileSync(path), RECORD_FILE));
  try {
    const stored: unknown = JSON.parse(text);
    if (!Value.Check(Stored, stored)) throw new Error(`expected format ${FORMAT}`);
    return new Map(Object.entries(stored.files));
  } catch (error) {
    throw new Error(
      `${path} is damaged or from a later release (${errorMessage(error)}); restore it from Git, or delete it`,
    );
  }
}

/** Records the texts by path, unless the record has their versions already. Throws `FileError`. */
export function updateRecord(directory: string, texts: ReadonlyMap<string, string>): void {
  if (texts.size === 0) return;
  const record = new Map(readRecord(directory));
  const changed = [...texts]
    .map(([name, text]) => [name, { version: recordedVersionOf(text) }] as const)
    .filter(([name, { version }]) => record.get(name)?.version !== version);
  if (changed.length === 0) return;
  for (const [name, entry] of changed) record.set(name, { ...record.get(name), ...entry });
  const files = Object.fromEntries([...record].sort(([a], [b]) => (a < b ? -1 : 1)));
  const path = join(directory, RECORD_FILE);
  fileCall(path, () => {
    writeFileSync(`${path}.new`, `${JSON.stringify({ format: FORMAT, files }, null, 2)}\n`);
    renameSync(`${path}.new`, path);
  });
}
