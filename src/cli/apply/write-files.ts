/** Writes the definitions of a server as files. Files that have the same content already keep their layout. */

import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { readDefinition } from "#lib/formats/definition-file.ts";
import { isShortened } from "#lib/formats/definition-names.ts";
import { fileCall } from "../environment.ts";
import { scriptsOf } from "./compare.ts";
import { type Definition, KINDS } from "./definition.ts";
import { type ReadDirectory, type ReadOptions, readDirectory } from "./from-files.ts";
import { filePaths, makePlan } from "./plan.ts";
import { settingsText } from "./settings-text.ts";

export interface FilePlan {
  /** Files to write, by their paths below the directory. */
  readonly texts: ReadonlyMap<string, string>;
  /** Files that have the same definitions in another form. */
  readonly outdated: readonly string[];
  /** Paths of definitions that the server does not have, without endings. */
  readonly left: readonly string[];
  /** Rules whose tasks say something else on the server: a rule file cannot say it. */
  readonly rules: readonly string[];
}

/** Throws `Error` for files that are there and cannot be read. */
export function planFiles(
  directory: string,
  actual: readonly Definition[],
  around: Pick<ReadOptions, "nowMs" | "readRules">,
): FilePlan {
  const options = { ...around, author: "", isShared: false, templates: scriptsOf(actual) };
  const there = existsSync(directory) ? readDirectory(directory, options) : NOTHING;
  if (there.errors.length > 0) throw new Error(there.errors.join("\n"));
  const names = filePaths(
    actual,
    there.wanted.map(({ path }) => path),
  );
  // `after` is the definition in the files; where it is missing, there is no file yet.
  const differences = makePlan({ ...there, kinds: new Set(KINDS) }, actual, { prune: true });
  const texts = new Map<string, string>();
  const outdated: string[] = [];
  const rules: string[] = [];
  for (const { before, after, path: known, isRule } of differences) {
    if (before === undefined) continue;
    if (isRule === true) {
      rules.push(known);
      continue;
    }
    const path = after === undefined ? (names.get(before) ?? known) : known;
    const wanted = textsAt(path, before);
    for (const [ending, text] of Object.entries(wanted)) texts.set(path + ending, text);
    const others = ENDINGS.filter((ending) => !(ending in wanted)).map((ending) => path + ending);
    outdated.push(...others.filter((file) => existsSync(join(directory, file))));
  }
  const left = differences.filter(({ before }) => before === undefined).map(({ path }) => path);
  return { texts, outdated, left, rules };
}

const NOTHING: ReadDirectory = { wanted: [], kinds: new Set(), errors: [] };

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

/** A task or template whose file cannot have its name says it in the settings. */
function textsAt(path: string, { kind, key, texts }: Definition): Definition["texts"] {
  if (!isShortened(path) || (kind !== "task" && kind !== "template")) return texts;
  const settings = readDefinition("settings.yaml", texts[".yaml"] ?? "{}");
  return { ...texts, ".yaml": settingsText({ id: key, ...settings }) };
}

const ENDINGS = [".tick", ".yaml", ".yml", ".json"];
