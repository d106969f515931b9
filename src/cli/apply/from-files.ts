/**
 * Reads definitions from a directory. The layout is that of the load directory, plus folders for
 * silences, recurring silences, people and rotas.
 *
 * Errors are collected across all files. If a folder is missing, the server's definitions of that
 * kind are left alone.
 */

import { type Dirent, readdirSync, readFileSync, statSync } from "node:fs";
import { join, parse } from "node:path";
import type { ReadRules } from "#daemon/offline/rule-files.ts";
import {
  type Definition,
  FOLDERS,
  handlerOf,
  type Kind,
  sortedDeep,
  taskOf,
  templateOf,
} from "#definitions/definition.ts";
import type { DesiredDefinition } from "#definitions/desired.ts";
import type { JsonRecord } from "#definitions/json.ts";
import { record, text } from "#definitions/json.ts";
import { oncallOf } from "#definitions/oncall.ts";
import { authorOf, planDefinition } from "#definitions/silence-plans.ts";
import { silenceOf, withDefaults } from "#definitions/silences.ts";
import { errorMessage } from "#lib/errors.ts";
import {
  type DefinitionFile,
  readDefinition,
  readHandler,
  readOncall,
  readSilence,
} from "#lib/formats/definition-file.ts";
import { idOfFile, taskState } from "#lib/formats/definition-names.ts";
import { compareBytes } from "#lib/formats/json.ts";
import { parseVars, varsToJson } from "#tick/vars.ts";
import { decodeText, fileCall } from "../environment.ts";
import { dbrpsOf, scriptDbrps } from "./from-server.ts";

/** Holds Prometheus rule files. */
export const RULES_FOLDER = "rules";

export interface DirectoryContents {
  readonly desired: readonly DesiredDefinition[];
  /** Kinds that have a folder. */
  readonly kinds: ReadonlySet<Kind>;
  /** The directory has a rules folder. */
  readonly hasRules?: boolean;
  /** `file: reason`. */
  readonly errors: readonly string[];
  /** Warnings about parts of rule files that were skipped. */
  readonly notes?: readonly string[];
}

export interface ReadOptions {
  readonly nowMs: number;
  /** The default author of silences. */
  readonly author: string;
  /** The default of `cluster` for new tasks whose file does not set it. */
  readonly isShared: boolean;
  readonly readRules: ReadRules;
  /** The scripts of the server's templates, by ID. */
  readonly templates: ReadonlyMap<string, string>;
}

interface TextFile {
  /** Relative to the directory. */
  readonly path: string;
  readonly stem: string;
  readonly content: string;
}

/** Throws `FileError` when there is no such directory. */
export function readDirectory(directory: string, options: ReadOptions): DirectoryContents {
  if (!fileCall(directory, () => statSync(directory)).isDirectory())
    throw new Error(`${directory} is not a directory`);
  return new DirectoryReader(directory, options).run();
}

class DirectoryReader {
  readonly #directory: string;
  readonly #options: ReadOptions;
  readonly #desired: DesiredDefinition[] = [];
  readonly #errors: string[] = [];
  readonly #kinds = new Set<Kind>();
  readonly #keys = new Map<string, string>();
  readonly #templates = new Map<string, string>();

  constructor(directory: string, options: ReadOptions) {
    this.#directory = directory;
    this.#options = options;
  }

  run(): DirectoryContents {
    for (const [file, settings] of this.#scripts("template")) {
      this.#add(file, () => {
        const id = idOfFile(file.stem, settings);
        this.#templates.set(id, file.content);
        return constant(templateOf(id, file.content));
      });
    }
    for (const [file, settings] of this.#scripts("task")) {
      this.#add(file, () => this.#task(file, settings));
    }
    for (const file of this.#files("handler", SETTINGS))
      this.#add(file, () => constant(handlerIn(file)));
    for (const file of this.#files("silence", SETTINGS)) this.#add(file, () => this.#silence(file));
    for (const file of this.#files("plan", SETTINGS)) this.#add(file, () => this.#plan(file));
    for (const kind of ["person", "rota"] as const) {
      for (const file of this.#files(kind, SETTINGS)) {
        this.#add(file, () => {
          const given = readOncall(file.path, file.content);
          return constant(oncallOf(kind, { ...given, id: idOfFile(file.stem, given) }));
        });
      }
    }
    const { hasRules, notes } = this.#rules();
    const [desired, kinds, errors] = [this.#desired, this.#kinds, this.#errors];
    return { desired, kinds, hasRules, errors, notes };
  }

  /** Each alerting rule becomes a cluster task. */
  #rules(): Required<Pick<DirectoryContents, "hasRules" | "notes">> {
    const files = this.#filesIn(RULES_FOLDER, SETTINGS);
    if (files === undefined) return { hasRules: false, notes: [] };
    const { tasks, errors, notes } = this.#options.readRules(files);
    this.#errors.push(...errors);
    for (const { id, script, path } of tasks) {
      const desired = this.#task(
        { path: `${id}.tick`, stem: id, content: script },
        { cluster: true },
      );
      this.#add({ path: `${path}: ${id}.tick` }, () => ({ ...desired, isRule: true }));
    }
    return { hasRules: true, notes };
  }

  /**
   * Yields each script with its settings file. For tasks, also yields settings files that have no
   * script.
   */
  *#scripts(
    kind: "template" | "task",
  ): Generator<readonly [TextFile, DefinitionFile | undefined], void> {
    const settings = new Map<string, readonly [TextFile, DefinitionFile]>();
    for (const file of this.#files(kind, SETTINGS)) {
      const read = this.#try(file, () => readDefinition(file.path, file.content));
      const other = settings.get(file.stem)?.[0].path;
      if (other !== undefined) this.#errors.push(`${file.path}: ${other} defines the same ${kind}`);
      else if (read !== undefined) settings.set(file.stem, [file, read]);
    }
    for (const file of this.#files(kind, SCRIPT)) {
      const context = settings.get(file.stem);
      if (context !== undefined && text(context[1], "template-id") === "")
        settings.delete(file.stem);
      yield [file, context?.[1]];
    }
    if (kind === "task") yield* settings.values();
  }

  #files(kind: Kind, desired: RegExp): readonly TextFile[] {
    const files = this.#filesIn(FOLDERS[kind], desired);
    if (files !== undefined) this.#kinds.add(kind);
    return files ?? [];
  }

  /** Returns `undefined` if the folder does not exist. */
  #filesIn(folder: string, desired: RegExp): readonly TextFile[] | undefined {
    let entries: readonly Dirent[];
    try {
      entries = readdirSync(join(this.#directory, folder), { withFileTypes: true });
    } catch (error) {
      if (!isMissing(error)) this.#errors.push(`${folder}: ${errorMessage(error)}`);
      return undefined;
    }
    return entries
      .filter((entry) => !entry.isDirectory() && desired.test(entry.name))
      .map(({ name }) => name)
      .sort(compareBytes)
      .flatMap((name) => {
        const path = `${folder}/${name}`;
        const file = join(this.#directory, path);
        const content = this.#try({ path }, () =>
          decodeText(
            path,
            fileCall(path, () => readFileSync(file)),
          ),
        );
        return content === undefined ? [] : [{ path, stem: parse(name).name, content }];
      });
  }

  #add(
    file: Pick<TextFile, "path">,
    read: () => Omit<DesiredDefinition, "path"> | undefined,
  ): void {
    const found = this.#try(file, read);
    if (found === undefined) return;
    const key = JSON.stringify([found.kind, found.key]);
    // Silences have no names, so duplicates are allowed.
    const other = found.kind === "silence" ? undefined : this.#keys.get(key);
    if (other !== undefined)
      this.#errors.push(`${file.path}: ${other} defines the same ${found.kind}`);
    else this.#desired.push({ ...found, path: file.path.replace(/\.\w+$/, "") });
    this.#keys.set(key, file.path);
  }

  #try<T>({ path }: Pick<TextFile, "path">, read: () => T): T | undefined {
    try {
      return read();
    } catch (error) {
      const message = errorMessage(error);
      this.#errors.push(message.includes(path) ? message : `${path}: ${message}`);
      return undefined;
    }
  }

  #task(file: TextFile, settings: DefinitionFile = {}): Omit<DesiredDefinition, "path"> {
    const id = idOfFile(file.stem, settings);
    const templateId = SCRIPT.test(file.path) ? "" : text(settings, "template-id");
    if (templateId === "" && !SCRIPT.test(file.path))
      throw new Error("the file has no template-id, and there is no .tick file with the same name");
    const script =
      templateId === ""
        ? file.content
        : (this.#templates.get(templateId) ?? this.#options.templates.get(templateId) ?? "");
    const { status = "enabled", cluster } = taskState(settings);
    const parts = {
      id,
      templateId,
      script,
      status,
      scriptDbrps: scriptDbrps(script),
      dbrps: dbrpsOf(settings),
      vars: record(sortedDeep(varsToJson(parseVars(settings["vars"])))),
    };
    return {
      kind: "task",
      key: id,
      complete: (actual) => {
        const isShared =
          actual === undefined ? this.#options.isShared : actual.body["cluster"] === true;
        return taskOf({ ...parts, isShared: cluster ?? isShared });
      },
    };
  }

  #plan(file: TextFile): Omit<DesiredDefinition, "path"> {
    const read = readOncall(file.path, file.content);
    const given = { ...read, id: idOfFile(file.stem, read) };
    const { author } = this.#options;
    return {
      ...constant(planDefinition(given, author)),
      complete: (actual) => planDefinition(given, authorOf(actual, author)),
    };
  }

  #silence(file: TextFile): Omit<DesiredDefinition, "path"> | undefined {
    const { id: _, ...given } = readSilence(file.path, file.content);
    const { nowMs } = this.#options;
    const silence = silenceOf(given, nowMs);
    if (silence === undefined) return undefined;
    return {
      ...constant(silence),
      complete: (actual) => withDefaults(silence, actual, this.#options),
    };
  }
}

const SCRIPT = /\.tick$/i;
const SETTINGS = /\.(ya?ml|json)$/i;

function constant(definition: Definition): Omit<DesiredDefinition, "path"> {
  const { kind, key } = definition;
  return { kind, key, complete: () => definition };
}

function handlerIn({ path, content }: TextFile): Definition {
  const given: JsonRecord = readHandler(path, content);
  const missing = ["topic", "id", "kind"].find((key) => text(given, key) === "");
  if (missing !== undefined) throw new Error(`${missing} must not be empty`);
  return handlerOf(given);
}

function isMissing(error: unknown): boolean {
  return error instanceof Error && "code" in error && error.code === "ENOENT";
}
