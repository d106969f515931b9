/**
 * Warns about files that look like definitions but are ignored because of their name or location.
 */

import { readdirSync, statSync } from "node:fs";
import { join, sep } from "node:path";
import { FOLDERS } from "#definitions/definition.ts";
import { nearestName } from "#lib/did-you-mean.ts";
import { compareBytes } from "#lib/formats/json.ts";
import { findAlertmanagerFile } from "./alertmanager-file.ts";
import { RULES_FOLDER } from "./from-files.ts";

const KNOWN_FOLDERS = [...Object.values(FOLDERS), RULES_FOLDER];
const SCRIPTS = new Set([FOLDERS.template, FOLDERS.task]);

/** Includes `.txt`, which Notepad appends. Other files, such as README.md, are ignored silently. */
const DEFINITION = /\.(tick|ya?ml|json|txt)$/i;

/** Kubernetes keeps the files of a ConfigMap in folders such as `..data`, and links to them. */
const VOLUME_INTERNALS = "..";

/** Returns one warning per file, with the fix. */
export function unreadFiles(directory: string): readonly string[] {
  const entries = readdirSync(directory, { withFileTypes: true }).toSorted((a, b) =>
    compareBytes(a.name, b.name),
  );
  const folders = entries.filter((entry) => !entry.isFile()).map(({ name }) => name);
  const found = folders.filter((name) => KNOWN_FOLDERS.includes(name));
  const unread = [
    ...entries.filter((entry) => entry.isFile()).flatMap(({ name }) => checkTopLevelFile(name)),
    ...folders.flatMap((name) => checkFolderName(name, found)),
    ...found.flatMap((folder) => checkFolder(directory, folder)),
  ];
  if (unread.length > 0 || found.length > 0 || findAlertmanagerFile(directory)) return unread;
  return [`${directory} contains none of the expected folders: ${KNOWN_FOLDERS.join(", ")}`];
}

/** Only scripts are reported, because top-level YAML and JSON files may belong to other tools. */
function checkTopLevelFile(name: string): readonly string[] {
  return /\.tick(\.txt)?$/i.test(name)
    ? [`${name} is ignored: move it into the folder ${FOLDERS.task}`]
    : [];
}

function checkFolderName(name: string, found: readonly string[]): readonly string[] {
  const meant = nearestName(name, KNOWN_FOLDERS);
  return meant === undefined || found.includes(name) || found.includes(meant)
    ? []
    : [`the folder ${name} is ignored: rename it to ${meant}`];
}

/** Prometheus reads rule files of any name, such as `node.rules`, so every visible file counts. */
function isInRules(directory: string, folder: string, path: string): boolean {
  if (folder !== RULES_FOLDER || path.split(sep).some((part) => part.startsWith("."))) return false;
  const stats = statSync(join(directory, folder, path), { throwIfNoEntry: false });
  return stats?.isDirectory() !== true;
}

function checkFolder(directory: string, folder: string): readonly string[] {
  const isRead = SCRIPTS.has(folder) ? /\.(tick|ya?ml|json)$/i : /\.(ya?ml|json)$/i;
  const extensions = SCRIPTS.has(folder) ? ".tick or .yaml" : ".yaml";
  return readdirSync(join(directory, folder), { recursive: true, encoding: "utf8" })
    .filter((path) => !path.startsWith(VOLUME_INTERNALS))
    .filter((path) => DEFINITION.test(path) || isInRules(directory, folder, path))
    .toSorted(compareBytes)
    .flatMap((path) => {
      if (path.includes(sep)) {
        return [`${folder}/${path} is ignored: move it directly into the folder ${folder}`];
      }
      const isNamed = isRead.test(path);
      return isNamed ? [] : [`${folder}/${path} is ignored: its name must end in ${extensions}`];
    });
}
