/**
 * Syncs templates, tasks, people, rotas and handlers with the files in the load directory, at
 * startup and on SIGHUP.
 *
 * People, rotas and handlers load first, so that the first alerts reach someone. Templates, tasks
 * and Prometheus rule files follow. Then definitions whose file is gone are deleted, handlers last.
 * A checksum of each file is stored, so unchanged tasks are not restarted. An invalid file is
 * reported and keeps its previous definition; unlike in upstream, the other files still load. A
 * YAML or JSON file next to a script with the same name sets its dbrps, vars and status.
 */

import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, parse } from "node:path";
import { type Static, Type } from "@sinclair/typebox";
import type { HandlerDefinitions } from "#alert/ports.ts";
import type { Cancel, Clock } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import { isShortened } from "#lib/formats/definition-names.ts";
import { compareBytes } from "#lib/formats/json.ts";
import { readUserText, TextError } from "#lib/formats/user-text.ts";
import type { Log } from "#lib/log.ts";
import { formatDbrp } from "#model/dbrp.ts";
import { put, remove, type Store } from "#storage/store.ts";
import { LOAD_FILES_MAX, LOAD_LATER_MS, LOAD_RETRIES_MAX, LOAD_RETRY_MS } from "../limits.ts";
import type { Language } from "../ports.ts";
import { parseTaskChange, parseTemplateChange, type TaskChange } from "../task-change.ts";
import { failed, TaskError } from "../task-error.ts";
import type { TaskService } from "../task-service.ts";
import { exactJsonKind } from "../task-store.ts";
import type { TemplateService } from "../template-service.ts";
import {
  concurrentBatches,
  handlerOf,
  type LoadFile,
  type NamedFile,
  SCRIPT,
  SETTINGS,
  taskBody,
  withSettings,
} from "./load-files.ts";
import {
  deleteOncall,
  type OncallDefinitions,
  type OncallFolder,
  oncallIn,
  saveOncall,
} from "./load-oncall.ts";

const LoadItem = Type.Object({ digest: Type.String() });

/**
 * The loaded definitions: key `tasks/ID`, `rules/ID`, `templates/ID`, `people/ID`, `rotas/ID` or
 * `handlers/TOPIC/ID`.
 */
export const loadKind = exactJsonKind("load", LoadItem);

export interface LoadDeps {
  readonly store: Store;
  readonly tasks: TaskService;
  readonly templates: TemplateService;
  readonly handlers: HandlerDefinitions;
  readonly oncall: OncallDefinitions;
  readonly language: Language;
  readonly clock: Clock;
  readonly log: Log;
}

export interface LoadReport {
  readonly loaded: number;
  readonly unchanged: number;
  readonly removed: number;
  /** `file: reason`, in order. */
  readonly errors: readonly string[];
}

/** The result of loading one file, and the key under which the store remembers it. */
interface Loaded {
  readonly key: string;
  readonly changed: boolean;
}

export class LoadDirectory {
  readonly #deps: LoadDeps;
  readonly #path: string;
  readonly #log: Log;
  #running: Promise<unknown> = Promise.resolve();
  #cancelRetry: Cancel = () => {};
  #retries = 0;
  #errors = 0;
  #closed = false;

  constructor(services: LoadDeps, path: string) {
    this.#deps = services;
    this.#path = path;
    this.#log = services.log.with({ service: "load" });
  }

  /** Errors since the start, for the `load` statistic. */
  get errors(): number {
    return this.#errors;
  }

  /** Syncs all definitions with the files. Concurrent calls run one at a time. Never rejects. */
  run(): Promise<LoadReport> {
    this.#retries = 0;
    return this.#enqueue();
  }

  /** Waits for the file that is being loaded. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#cancelRetry();
    await this.#running;
  }

  #enqueue(): Promise<LoadReport> {
    const next = this.#running.then(() =>
      new LoadRun(this.#deps, this.#path, () => this.#closed).run(),
    );
    this.#running = next;
    return next.then((run) => this.#finish(run));
  }

  #finish(run: LoadRun): LoadReport {
    this.#errors += run.errors.length;
    for (const err of run.errors) this.#log.error("failed to load", { err });
    const { loaded, unchanged, removed } = run;
    this.#log.info("load directory read", { loaded, unchanged, removed });
    if (run.waitsForMembers && !this.#closed) {
      const pauseMs = this.#retries < LOAD_RETRIES_MAX ? LOAD_RETRY_MS : LOAD_LATER_MS;
      this.#retries++;
      this.#cancelRetry();
      this.#cancelRetry = this.#deps.clock.after(pauseMs, () => void this.#enqueue());
    }
    return { loaded, unchanged, removed, errors: run.errors };
  }
}

/** One pass over the directory. */
class LoadRun {
  loaded = 0;
  unchanged = 0;
  removed = 0;
  /**
   * True if a handler was rejected because a member is down or not upgraded, so a retry is needed.
   */
  waitsForMembers = false;
  readonly errors: string[] = [];
  readonly #deps: LoadDeps;
  readonly #path: string;
  /** The keys of all existing files, valid or not. */
  readonly #present = new Set<string>();
  /** Folders that could not be read completely. None of their definitions are deleted. */
  readonly #unread = new Set<string>();
  readonly #isOver: () => boolean;

  constructor(services: LoadDeps, path: string, isOver: () => boolean) {
    this.#deps = services;
    this.#path = path;
    this.#isOver = isOver;
  }

  async run(): Promise<this> {
    await this.#oncall("people");
    await this.#oncall("rotas");
    for (const file of this.#files("handlers", SETTINGS)) {
      this.errors.push(...(await this.#load(file, undefined, () => this.#handler(file))));
    }
    const templates = this.#files("templates", SCRIPT);
    const names = templates.some(({ stem }) => isShortened(stem))
      ? this.#files("templates", SETTINGS)
      : [];
    const tasks = withSettings(this.#files("tasks", SCRIPT), this.#files("tasks", SETTINGS));
    for (const file of withSettings(templates, names).scripts) {
      this.errors.push(
        ...(await this.#load(file, `templates/${file.id}`, () =>
          this.#template(file, tasks.others),
        )),
      );
    }
    for (const some of concurrentBatches([...tasks.scripts, ...tasks.others])) {
      const loads = some.map((file) =>
        this.#load(file, `tasks/${file.id}`, () => this.#task(file)),
      );
      this.errors.push(...(await Promise.all(loads)).flat());
    }
    await this.#rules();
    await this.#removeVanished();
    return this;
  }

  /** Loads the rule files. If one is invalid, no rule tasks are deleted. */
  async #rules(): Promise<void> {
    const files = this.#files("rules", SETTINGS);
    if (files.length === 0) return;
    const { rulesIn } = await import("./load-rules.ts");
    const { scripts, errors, notes } = rulesIn(files);
    this.errors.push(...errors);
    if (errors.length > 0) this.#unread.add("rules");
    for (const note of notes) this.#deps.log.info(note, { service: "load" });
    for (const some of concurrentBatches(scripts)) {
      const loads = some.map((file) =>
        this.#load(file, `rules/${file.id}`, () => this.#task(file, "rules")),
      );
      this.errors.push(...(await Promise.all(loads)).flat());
    }
  }

  /** Reads a folder's files, sorted by name. A missing folder counts as empty. */
  #files(folder: string, wanted: RegExp): LoadFile[] {
    try {
      const names = readdirSync(join(this.#path, folder), { withFileTypes: true })
        .filter((entry) => !entry.isDirectory() && wanted.test(entry.name))
        .map((entry) => entry.name)
        .sort(compareBytes);
      if (names.length > LOAD_FILES_MAX) {
        throw new Error(`more than ${LOAD_FILES_MAX} files`);
      }
      return names.flatMap((name) => this.#read(folder, name));
    } catch (error) {
      if (isMissing(error)) return [];
      this.errors.push(`${folder}: ${errorMessage(error)}`);
      this.#unread.add(folder);
      return [];
    }
  }

  #read(folder: string, name: string): LoadFile[] {
    const path = `${folder}/${name}`;
    try {
      const bytes = readFileSync(join(this.#path, path));
      const digest = createHash("sha256").update(bytes).digest("hex");
      const content = readUserText(bytes, path);
      return [{ name: path, stem: parse(name).name, content, digest }];
    } catch (error) {
      this.errors.push(
        error instanceof TextError ? error.message : `${path}: ${errorMessage(error)}`,
      );
      this.#unread.add(folder);
      return [];
    }
  }

  /** Loads one file; resolves with its errors. */
  async #load(
    file: LoadFile,
    key: string | undefined,
    load: () => Promise<Loaded>,
  ): Promise<readonly string[]> {
    if (this.#isOver()) return [];
    if (key !== undefined) this.#present.add(key);
    try {
      const { key: loadedKey, changed } = await load();
      this.#present.add(loadedKey);
      if (changed) this.loaded++;
      else this.unchanged++;
      if (this.#remembered(loadedKey)?.digest !== file.digest) {
        await this.#deps.store.commit([put(loadKind, loadedKey, { digest: file.digest })]);
      }
      return [];
    } catch (error) {
      // An invalid file does not reveal which definition it had, so delete nothing from its folder.
      if (key === undefined) this.#unread.add(parse(file.name).dir);
      return [`${file.name}: ${errorMessage(error)}`, ...(await this.#rememberStored(key, error))];
    }
  }

  /**
   * Records a task that was stored but failed to start, so that the next run retries or deletes it.
   */
  async #rememberStored(key: string | undefined, error: unknown): Promise<readonly string[]> {
    const stored = error instanceof TaskError && error.reason === "failed";
    if (key === undefined || !stored || this.#remembered(key) !== undefined) return [];
    try {
      await this.#deps.store.commit([put(loadKind, key, { digest: "" })]);
      return [];
    } catch (failure) {
      return [`${key}: ${errorMessage(failure)}`];
    }
  }

  #remembered(key: string): Static<typeof LoadItem> | undefined {
    return this.#deps.store.table(loadKind).get(key);
  }

  /**
   * `tasks` are the task files that may use the template. A new script and the vars that it needs
   * are applied together.
   */
  async #template({ id, content }: NamedFile, tasks: readonly NamedFile[]): Promise<Loaded> {
    const { templates } = this.#deps;
    const key = `templates/${id}`;
    const existing = templates.get(id);
    if (existing?.script === content) return { key, changed: false };
    const change = parseTemplateChange({ id, script: content });
    if (existing === undefined) await templates.create(change);
    else await templates.update(id, { ...change, id: "" }, this.#tasksOf(id, tasks));
    return { key, changed: true };
  }

  #tasksOf(template: string, files: readonly NamedFile[]): ReadonlyMap<string, TaskChange> {
    const all = new Map<string, TaskChange>();
    for (const file of files) {
      try {
        const change = parseTaskChange(taskBody(file), this.#deps.language);
        if (change.templateId === template) all.set(file.id, change);
      } catch {
        // The file is reported when its task is loaded.
      }
    }
    return all;
  }

  async #task(file: NamedFile, folder: "tasks" | "rules" = "tasks"): Promise<Loaded> {
    const { tasks, language } = this.#deps;
    const { id } = file;
    const key = `${folder}/${id}`;
    if (folder === "rules" && this.#present.has(`tasks/${id}`))
      throw failed(`a file in tasks defines ${id}, too`);
    const same = this.#remembered(key)?.digest === file.digest;
    if (same && tasks.isExecuting(id)) return { key, changed: false };
    const change = this.#withoutRepeats(parseTaskChange(taskBody(file), language));
    const existing = tasks.get(id);
    const status = change.status === "" ? "enabled" : change.status;
    if (same && status === "disabled" && existing?.status === status)
      return { key, changed: false };
    if (existing?.cluster !== undefined) {
      throw failed(`task ${id} belongs to the cluster; a file defines a task of this member`);
    }
    if (existing === undefined) {
      await tasks.create({ ...change, id, status });
    } else {
      await tasks.update(id, change);
      if (status === "enabled") await this.#restart(id, change);
    }
    return { key, changed: true };
  }

  /** Allows a task file to repeat its template's dbrps, as the examples in upstream's manual do. */
  #withoutRepeats(change: TaskChange): TaskChange {
    const { templates, language } = this.#deps;
    const template = change.dbrps.length === 0 ? undefined : templates.get(change.templateId);
    if (template === undefined) return change;
    const named = new Set(language.evaluateTemplate(template.script).dbrps.map(formatDbrp));
    const given = new Set(change.dbrps.map(formatDbrp));
    return Bun.deepEquals(named, given) ? { ...change, dbrps: [] } : change;
  }

  /** Restarts an edited task. This also enables a task that was disabled manually. */
  async #restart(id: string, change: TaskChange): Promise<void> {
    const only = { ...change, id: "", script: "", templateId: "", dbrps: [], vars: {} };
    await this.#deps.tasks.update(id, { ...only, status: "disabled" });
    await this.#deps.tasks.update(id, { ...only, status: "enabled" });
  }

  async #oncall(folder: OncallFolder): Promise<void> {
    this.errors.push(
      ...(await retryWhileProgressing(this.#files(folder, SETTINGS), (file) => {
        const key = isShortened(file.stem) ? undefined : `${folder}/${file.stem}`;
        return this.#load(file, key, () => this.#definition(folder, file));
      })),
    );
  }

  async #definition(folder: OncallFolder, file: LoadFile): Promise<Loaded> {
    const definition = oncallIn(file);
    const key = `${folder}/${definition.id}`;
    this.#present.add(key);
    return { key, changed: await saveOncall(this.#deps.oncall, folder, definition) };
  }

  async #handler(file: LoadFile): Promise<Loaded> {
    const { handlers } = this.#deps;
    const spec = handlerOf(file);
    const key = `handlers/${spec.topic}/${spec.id}`;
    this.#present.add(key);
    const existing = handlers.get(spec.topic, spec.id);
    if (existing !== undefined && Bun.deepEquals(existing, spec)) return { key, changed: false };
    const edit =
      existing === undefined
        ? await handlers.create(spec, false)
        : await handlers.replace(spec.topic, spec.id, spec, false);
    if (edit.kind === "refused") {
      this.waitsForMembers = true;
      throw failed(edit.error);
    }
    return { key, changed: true };
  }

  async #removeVanished(): Promise<void> {
    if (this.#isOver()) return;
    const { store } = this.#deps;
    const vanished = [...store.table(loadKind).entries()]
      .map(([key]) => key)
      .filter((key) => !this.#present.has(key) && !this.#unread.has(key.split("/")[0] ?? ""))
      .toSorted((a, b) => Number(isOfHandler(a)) - Number(isOfHandler(b)));
    // The directory may be on an unmounted disk, which must not delete tasks or resolve alerts.
    if (vanished.length > 0 && !existsSync(this.#path)) {
      this.errors.push(`${this.#path} does not exist: its definitions are kept`);
      return;
    }
    const errors = await retryWhileProgressing(vanished, async (key) => {
      const [folder = "", first = "", ...more] = key.split("/");
      try {
        await this.#remove(folder, first, more.join("/"));
        await store.commit([remove(loadKind, key)]);
        this.removed++;
        return [];
      } catch (error) {
        return [`${key}: ${errorMessage(error)}`];
      }
    });
    this.errors.push(...errors);
  }

  async #remove(folder: string, first: string, second: string): Promise<void> {
    const { tasks, templates, handlers, oncall } = this.#deps;
    if (folder === "people" || folder === "rotas") return deleteOncall(oncall, folder, first);
    if (folder === "tasks" || folder === "rules") {
      // The definition has moved between `tasks` and `rules`.
      if (["tasks", "rules"].some((other) => this.#present.has(`${other}/${first}`))) return;
      // It has become a cluster task, which one member's files must not delete.
      if (tasks.get(first)?.cluster !== undefined) return;
      return tasks.delete(first);
    }
    if (folder === "templates") return templates.delete(first);
    if (handlers.get(first, second) === undefined) return;
    const edit = await handlers.delete(first, second, false);
    if (edit.kind === "refused") {
      this.waitsForMembers = true;
      throw failed(edit.error);
    }
  }
}

/**
 * Retries failed items for as long as a pass makes progress, because definitions can depend on each
 * other. Resolves with the remaining errors.
 */
async function retryWhileProgressing<T>(
  all: readonly T[],
  attempt: (one: T) => Promise<readonly string[]>,
): Promise<readonly string[]> {
  for (let left = all; ; ) {
    const wrong: { readonly one: T; readonly errors: readonly string[] }[] = [];
    for (const one of left) {
      const errors = await attempt(one);
      if (errors.length > 0) wrong.push({ one, errors });
    }
    if (wrong.length === 0 || wrong.length === left.length) {
      return wrong.flatMap(({ errors }) => errors);
    }
    left = wrong.map(({ one }) => one);
  }
}

const isOfHandler = (key: string): boolean => key.startsWith("handlers/");

function isMissing(error: unknown): boolean {
  return error instanceof Error && "code" in error && error.code === "ENOENT";
}
