/** Files that look like definitions and are none where they are: what nobody reads would silently notify nobody. */

import { readdirSync } from "node:fs";
import { join, sep } from "node:path";
import { nearestName } from "#lib/did-you-mean.ts";
import { compareBytes } from "#lib/formats/json.ts";
import { FOLDERS, RULES } from "./from-files.ts";

const READ = [...Object.values(FOLDERS), RULES];
const SCRIPTS = new Set([FOLDERS.template, FOLDERS.task]);

/** Notepad adds `.txt`. Other files beside them, as README.md, are nobody's mistake. */
const DEFINITION = /\.(tick|ya?ml|json|txt)$/i;

/** One sentence for each, with what to do. */
export function unreadFiles(directory: string): readonly string[] {
  const entries = readdirSync(directory, { withFileTypes: true }).toSorted((a, b) =>
    compareBytes(a.name, b.name),
  );
  const folders = entries.filter((entry) => !entry.isFile()).map(({ name }) => name);
  const found = folders.filter((name) => READ.includes(name));
  const unread = [
    ...entries.filter((entry) => entry.isFile()).flatMap(({ name }) => atTop(name)),
    ...folders.flatMap((name) => misspelt(name, found)),
    ...found.flatMap((folder) => within(directory, folder)),
  ];
  if (unread.length > 0 || found.length > 0) return unread;
  return [`${directory} has none of the folders that are read: ${READ.join(", ")}`];
}

/** Other programs have YAML and JSON files there. */
function atTop(name: string): readonly string[] {
  return /\.tick(\.txt)?$/i.test(name)
    ? [`${name} is not read: move it into the folder ${FOLDERS.task}`]
    : [];
}

function misspelt(name: string, found: readonly string[]): readonly string[] {
  const meant = nearestName(name, READ);
  return meant === undefined || found.includes(name) || found.includes(meant)
    ? []
    : [`the folder ${name} is not read: name it ${meant}`];
}

function within(directory: string, folder: string): readonly string[] {
  const isRead = SCRIPTS.has(folder) ? /\.(tick|ya?ml|json)$/i : /\.(ya?ml|json)$/i;
  const endings = SCRIPTS.has(folder) ? ".tick or .yaml" : ".yaml";
  return readdirSync(join(directory, folder), { recursive: true, encoding: "utf8" })
    .filter((path) => DEFINITION.test(path))
    .toSorted(compareBytes)
    .flatMap((path) => {
      if (path.includes(sep)) {
        return [`${folder}/${path} is not read: move it into the folder ${folder} itself`];
      }
      const isNamed = isRead.test(path);
      return isNamed ? [] : [`${folder}/${path} is not read: its name must end in ${endings}`];
    });
}
