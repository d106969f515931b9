/**
 * The files of an import. Each begins with a checksum of its text, so that a later import can tell
 * whether somebody has edited it, and keeps it if so. The header also has fingerprints of the
 * provider's keys, so that an item keeps its ID when another one gets a similar name.
 */

import { readOncall } from "#definitions/definition-file.ts";
import type { JsonRecord } from "#definitions/json.ts";
import { settingsText } from "#definitions/settings-text.ts";
import { fingerprintOf, type HadId } from "./ids.ts";

/** Texts by the path within the directory. */
export type Files = ReadonlyMap<string, string>;

export const RECEIVERS_FILE = "receivers.yml";

export function fileText(
  providerTitle: string,
  settings: JsonRecord,
  keys: readonly string[],
): string {
  const text = settingsText(settings, readOncall);
  const header = `# Imported from ${providerTitle}. Once you edit this file, imports keep it.`;
  const source =
    keys.length === 0 ? "" : ` Source: ${keys.map(fingerprintOf).toSorted().join(" ")}.`;
  return `${header}${source} Checksum: ${checksumOf(text)}\n${text}`;
}

/** `place` is the folder of the items' files, or the one file that has them all. */
export function earlierId(files: Files, place: string): HadId {
  return (id, fingerprint) => {
    const text = files.get(place) ?? files.get(`${place}/${id}.yaml`) ?? "";
    if (!id.endsWith(fingerprint)) return text.split("\n", 1).join().includes(fingerprint);
    return files.has(place) ? text.includes(id) : text !== "";
  };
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
