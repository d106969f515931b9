/**
 * The files of an import. Each begins with a checksum of its text, so that a later import can tell
 * whether somebody has edited it, and keeps it if so.
 */

import { readOncall } from "#definitions/definition-file.ts";
import type { JsonRecord } from "#definitions/json.ts";
import { settingsText } from "#definitions/settings-text.ts";

/** Texts by the path within the directory. */
export type Files = ReadonlyMap<string, string>;

export const RECEIVERS_FILE = "receivers.yml";

export function fileText(providerTitle: string, settings: JsonRecord): string {
  const text = settingsText(settings, readOncall);
  const header = `# Imported from ${providerTitle}. Once you edit this file, imports keep it.`;
  return `${header} Checksum: ${checksumOf(text)}\n${text}`;
}

export function isUnedited(file: string): boolean {
  const text = file.replaceAll("\r\n", "\n");
  const [header = "", checksum] = /^# Imported from .* Checksum: (\w+)\n/.exec(text) ?? [];
  return checksum === checksumOf(text.slice(header.length));
}

function checksumOf(text: string): string {
  return Bun.SHA256.hash(text, "hex").slice(0, 8);
}

/** `apply` reads a definition from a file with any of these extensions. */
export function findFile(files: Files, stem: string): string | undefined {
  return [".yaml", ".yml", ".json"].map((end) => stem + end).find((path) => files.has(path));
}
