/** Writes the definitions of a server as files. Files that have the same content already keep their layout. */

import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Definition } from "#definitions/definition.ts";
import { readDefinition } from "#definitions/definition-file.ts";
import { isShortened } from "#definitions/definition-names.ts";
import { desiredOf } from "#definitions/desired.ts";
import { DESCRIPTORS } from "#definitions/kinds/registry.ts";
import { filePaths, makePlan } from "#definitions/plan.ts";
import { keepRuleIds } from "#definitions/rule-ids.ts";
import { settingsText } from "#definitions/settings-text.ts";
import { TEAM_FILE } from "#definitions/team-file.ts";
import type { ApiClient } from "../api-client/api.ts";
import { fileCall } from "../environment.ts";
import { planRuleFiles } from "./export-rules.ts";
import { readValidFiles, sourceOf, teamOf } from "./from-files.ts";

export interface FilePlan {
  /** The files to write, by relative path. */
  readonly texts: ReadonlyMap<string, string>;
  /** Files to delete because their definition is now written with another extension. */
  readonly outdated: readonly string[];
  /** Paths, without extension, of local definitions that the server does not have. */
  readonly left: readonly string[];
  /** Rules whose task on the server differs, and which are not rewritten. */
  readonly rules: readonly string[];
}

/** Throws `Error` if an existing file is invalid. */
export async function planFiles(
  directory: string,
  actual: readonly Definition[],
  {
    api,
    nowMs,
    ruleFiles,
    team,
  }: {
    /** The names of the rule files to write. The tasks of other rules are written as scripts. */
    readonly ruleFiles: readonly string[];
    readonly team?: string | undefined;
    readonly api: ApiClient | undefined;
    readonly nowMs: number;
  },
): Promise<FilePlan> {
  const source = existsSync(directory) ? await sourceOf(directory, api) : undefined;
  // `export-routes.ts` compares `alertmanager.yml`.
  const files = source && (await readValidFiles({ ...source, routesPath: undefined }, nowMs));
  const existing =
    files?.entries.flatMap(({ declared }) => desiredOf(declared, nowMs, team) ?? []) ?? [];
  const names = filePaths(
    actual,
    existing.map(({ path }) => path),
  );
  // A file is up to date only if it has the server's start, swaps and time off itself.
  const local = existing.map((one): typeof one =>
    DESCRIPTORS[one.kind].exportsServerState
      ? { ...one, complete: (_, defaults) => one.complete(undefined, defaults) }
      : one,
  );
  // `after` is the local definition, and is missing if there is no file yet.
  const differences = makePlan(keepRuleIds(local, actual), actual, {
    author: "",
    isShared: false,
    isPruned: () => true,
  });
  const { texts, settled } = await planRuleFiles(differences, ruleFiles, source, api);
  if (team !== undefined && (await teamOf(directory)) === undefined)
    texts.set(TEAM_FILE, settingsText({ team }));
  const outdated: string[] = [];
  const rules: string[] = [];
  for (const difference of differences) {
    const { before, after, path: known, isRule } = difference;
    if (before === undefined || settled.has(difference)) continue;
    if (isRule === true) {
      rules.push(known);
      continue;
    }
    const path = after === undefined ? (names.get(before) ?? known) : known;
    const wanted = textsAt(path, before);
    for (const [ending, text] of Object.entries(wanted)) texts.set(path + ending, text);
    const others = EXTENSIONS.filter((ending) => !(ending in wanted)).map(
      (ending) => path + ending,
    );
    outdated.push(...others.filter((file) => existsSync(join(directory, file))));
  }
  const left = differences.filter(({ before }) => before === undefined).map(({ path }) => path);
  return { texts, outdated, left, rules };
}

/** Throws `FileError`. */
export function writeFiles(directory: string, { texts, outdated }: FilePlan): void {
  fileCall(directory, () => mkdirSync(directory, { recursive: true }));
  for (const path of outdated) {
    const file = join(directory, path);
    fileCall(file, () => rmSync(file));
  }
  for (const [path, text] of texts) {
    const file = join(directory, path);
    fileCall(file, () => {
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, text);
    });
  }
}

export const COPIES_FOLDER = ".replaced";

/** Copies may have secrets, so they are hidden from Git and other users. Throws `FileError`. */
export function writeCopies(directory: string, copies: ReadonlyMap<string, string>): void {
  if (copies.size === 0) return;
  const folder = join(directory, COPIES_FOLDER);
  fileCall(folder, () => {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    writeFileSync(join(folder, ".gitignore"), "*\n");
    for (const [name, text] of copies) writeFileSync(join(folder, name), text, { mode: 0o600 });
  });
}

/** If the file name had to be shortened, the full ID goes into the settings file. */
function textsAt(path: string, { kind, key, texts }: Definition): Definition["texts"] {
  if (!isShortened(path) || !DESCRIPTORS[kind].folder?.scripts) return texts;
  const settings = readDefinition("settings.yaml", texts[".yaml"] ?? "{}");
  return { ...texts, ".yaml": settingsText({ id: key, ...settings }) };
}

const EXTENSIONS = [".tick", ".yaml", ".yml", ".json"];
