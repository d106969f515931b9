/**
 * The definitions in the files of a directory: the form of the load directory, and folders for silences, their plans, people and rotas.
 *
 * All files are read before a mistake is reported, so that the report has all of them. A missing folder defines nothing, and
 * definitions of its kind on the server stay as they are.
 */

import { type Dirent, readdirSync, readFileSync, statSync } from "node:fs";
import { join, parse } from "node:path";
import type { ReadRules } from "#daemon/offline/rule-files.ts";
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
import { type JsonRecord, record, text } from "../api-client/api.ts";
import { decodeText, fileCall } from "../environment.ts";
import {
  type Definition,
  handlerOf,
  type Kind,
  sortedDeep,
  taskOf,
  templateOf,
} from "./definition.ts";
import { dbrpsOf, scriptDbrps } from "./from-server.ts";
import { oncallOf } from "./oncall.ts";
import { authorOf, planDefinition } from "./silence-plans.ts";
import { completed, silenceOf } from "./silences.ts";

export const FOLDERS: Readonly<Record<Kind, string>> = {
  template: "templates",
  task: "tasks",
  handler: "handlers",
  silence: "silences",
  plan: "silence-plans",
  person: "people",
  rota: "rotas",
};

/** Files as Prometheus reads them. */
export const RULES = "rules";

/** One definition, with what its files leave open filled in by what the server has. */
export interface Wanted {
  readonly kind: Kind;
  readonly key: string;
  /** Its file or files below the directory, without the ending; of a rule's task the rule file, and its ID. */
  readonly path: string;
  /** No file of its own says it. */
  readonly isRule?: boolean;
  complete(actual: Definition | undefined): Definition;
}

export interface ReadDirectory {
  readonly wanted: readonly Wanted[];
  /** Kinds that have a folder. */
  readonly kinds: ReadonlySet<Kind>;
  /** Tasks of rule files are defined here. */
  readonly hasRules?: boolean;
  /** `file: reason`. */
  readonly errors: readonly string[];
  /** Parts that are left out on purpose. */
  readonly notes?: readonly string[];
}

export interface ReadOptions {
  readonly nowMs: number;
  /** Of silences whose file names none. */
  readonly author: string;
  /** New tasks whose file does not say whose they are belong to the cluster. */
  readonly isShared: boolean;
  readonly readRules: ReadRules;
  /** Scripts of templates that the server has. */
  readonly templates: ReadonlyMap<string, string>;
}

interface TextFile {
  /** Below the directory. */
  readonly path: string;
  readonly stem: string;
  readonly content: string;
}

/** Throws `FileError` when there is no such directory. */
export function readDirectory(directory: string, options: ReadOptions): ReadDirectory {
  if (!fileCall(directory, () => statSync(directory)).isDirectory())
    throw new Error(`${directory} is no directory`);
  return new Reading(directory, options).run();
}

class Reading {
  readonly #directory: string;
  readonly #options: ReadOptions;
  readonly #wanted: Wanted[] = [];
  readonly #errors: string[] = [];
  readonly #kinds = new Set<Kind>();
  readonly #keys = new Map<string, string>();
  readonly #templates = new Map<string, string>();

  constructor(directory: string, options: ReadOptions) {
    this.#directory = directory;
    this.#options = options;
  }

  run(): ReadDirectory {
    for (const [file, settings] of this.#scripts("template")) {
      this.#take(file, () => {
        const id = idOfFile(file.stem, settings);
        this.#templates.set(id, file.content);
        return constant(templateOf(id, file.content));
      });
    }
    for (const [file, settings] of this.#scripts("task")) {
      this.#take(file, () => this.#task(file, settings));
    }
    for (const file of this.#files("handler", SETTINGS))
      this.#take(file, () => constant(handlerIn(file)));
    for (const file of this.#files("silence", SETTINGS))
      this.#take(file, () => this.#silence(file));
    for (const file of this.#files("plan", SETTINGS)) this.#take(file, () => this.#plan(file));
    for (const kind of ["person", "rota"] as const) {
      for (const file of this.#files(kind, SETTINGS)) {
        this.#take(file, () => {
          const given = readOncall(file.path, file.content);
          return constant(oncallOf(kind, { ...given, id: idOfFile(file.stem, given) }));
        });
      }
    }
    const { hasRules, notes } = this.#rules();
    const [wanted, kinds, errors] = [this.#wanted, this.#kinds, this.#errors];
    return { wanted, kinds, hasRules, errors, notes };
  }

  /** Each alerting rule is a task of the cluster. */
  #rules(): Required<Pick<ReadDirectory, "hasRules" | "notes">> {
    const files = this.#filesIn(RULES, SETTINGS);
    if (files === undefined) return { hasRules: false, notes: [] };
    const { tasks, errors, notes } = this.#options.readRules(files);
    this.#errors.push(...errors);
    for (const { id, script, path } of tasks) {
      const wanted = this.#task(
        { path: `${id}.tick`, stem: id, content: script },
        { cluster: true },
      );
      this.#take({ path: `${path}: ${id}.tick` }, () => ({ ...wanted, isRule: true }));
    }
    return { hasRules: true, notes };
  }

  /** Scripts with the settings beside them; of tasks also settings that name a template. */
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
      const beside = settings.get(file.stem);
      if (beside !== undefined && text(beside[1], "template-id") === "") settings.delete(file.stem);
      yield [file, beside?.[1]];
    }
    if (kind === "task") yield* settings.values();
  }

  #files(kind: Kind, wanted: RegExp): readonly TextFile[] {
    const files = this.#filesIn(FOLDERS[kind], wanted);
    if (files !== undefined) this.#kinds.add(kind);
    return files ?? [];
  }

  /** `undefined`: there is no such folder. */
  #filesIn(folder: string, wanted: RegExp): readonly TextFile[] | undefined {
    let entries: readonly Dirent[];
    try {
      entries = readdirSync(join(this.#directory, folder), { withFileTypes: true });
    } catch (error) {
      if (!isMissing(error)) this.#errors.push(`${folder}: ${errorMessage(error)}`);
      return undefined;
    }
    return entries
      .filter((entry) => !entry.isDirectory() && wanted.test(entry.name))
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

  #take(file: Pick<TextFile, "path">, read: () => Omit<Wanted, "path"> | undefined): void {
    const found = this.#try(file, read);
    if (found === undefined) return;
    const key = JSON.stringify([found.kind, found.key]);
    // There may be several alike; they have no names.
    const other = found.kind === "silence" ? undefined : this.#keys.get(key);
    if (other !== undefined)
      this.#errors.push(`${file.path}: ${other} defines the same ${found.kind}`);
    else this.#wanted.push({ ...found, path: file.path.replace(/\.\w+$/, "") });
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

  #task(file: TextFile, settings: DefinitionFile = {}): Omit<Wanted, "path"> {
    const id = idOfFile(file.stem, settings);
    const templateId = SCRIPT.test(file.path) ? "" : text(settings, "template-id");
    if (templateId === "" && !SCRIPT.test(file.path))
      throw new Error("it has no template-id, and there is no script with its name");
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

  #plan(file: TextFile): Omit<Wanted, "path"> {
    const read = readOncall(file.path, file.content);
    const given = { ...read, id: idOfFile(file.stem, read) };
    const { author } = this.#options;
    return {
      ...constant(planDefinition(given, author)),
      complete: (actual) => planDefinition(given, authorOf(actual, author)),
    };
  }

  #silence(file: TextFile): Omit<Wanted, "path"> | undefined {
    const { id: _, ...given } = readSilence(file.path, file.content);
    const { nowMs } = this.#options;
    const silence = silenceOf(given, nowMs);
    if (silence === undefined) return undefined;
    return {
      ...constant(silence),
      complete: (actual) => completed(silence, actual, this.#options),
    };
  }
}

const SCRIPT = /\.tick$/i;
const SETTINGS = /\.(ya?ml|json)$/i;

function constant(definition: Definition): Omit<Wanted, "path"> {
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
