/**
 * The configuration, resolved once: compiled defaults ← file ← environment ← flags, checked, then frozen.
 *
 * Pure: file text, environment and flags are given; `find-file.ts` looks for the file. The daemon later applies the changes that
 * the API has stored to sections that it may override.
 */

import { ConfigError, throwMistakes } from "./config-error.ts";
import { contradiction } from "./contradiction.ts";
import { idleSettings, portProblems } from "./cross-validation.ts";
import type { DaemonConfig } from "./daemon-config.ts";
import type { Draft } from "./decode.ts";
import {
  applyEnvironment,
  type Environment,
  givesVariable,
  idleVariables,
  misspeltVariables,
} from "./environment.ts";
import {
  type ConfigDraft,
  type ConfigText,
  defaultDraft,
  type MistakeWhileOff,
  NOTHING_READ,
  type ReadConfig,
  readConfigText,
} from "./read-file.ts";
import { isOff, type Section, sectionProblems } from "./section.ts";
import { placeData, rootPaths } from "./sections/data-paths.ts";
import { globals } from "./sections/globals.ts";
import { moveForInstance } from "./sections/instance.ts";
import { SECTIONS } from "./sections/registry.ts";
import { protocolMismatches } from "./subscription-protocol.ts";
import type { Place } from "./toml/locate.ts";

/** Settings of the command line; they win over everything in file and environment. */
export interface ConfigFlags {
  readonly hostname?: string;
  readonly logFile?: string;
  readonly logLevel?: string;
  /** Of several daemons that share the file; absent: the one that it is written for. */
  readonly instance?: number;
}

export interface LoadOptions {
  /** Absent: compiled defaults only. */
  readonly file?: ConfigText;
  /** Directory that paths default into when there is no file: `~/.kapacitor`. */
  readonly root?: string;
  readonly environment?: Environment;
  readonly flags?: ConfigFlags;
  /** Does something lie at this path? Data of former starts are found where they are; absent: there are none. */
  readonly exists?: (path: string) => boolean;
  /** Finds what else is wrong; called even when there are mistakes, so that all are reported at once. */
  readonly judge?: (loaded: LoadedConfig) => readonly ConfigError[];
}

export interface LoadedConfig {
  readonly config: DaemonConfig;
  /** Lines for the log: what is accepted and has no effect, or another one than its writer may think. */
  readonly notes: readonly string[];
  /** Does the file or the environment say anything of this section? */
  isGiven(section: string): boolean;
  /** The place of a section or of one of its keys, also as `FILE:LINE:COLUMN`; empty when the file lacks it. */
  placeOf(
    section: string,
    key?: string,
  ): { readonly place?: Place | undefined; readonly source: string };
}

const DECLARED: { readonly globals: Section; readonly sections: readonly Section[] } = {
  globals: erased(globals),
  sections: SECTIONS.map((section) => erased(section)),
};

/** Resolves and validates; throws `ConfigError` whose message has a line for every mistake. */
export function loadConfig(options: LoadOptions): LoadedConfig {
  const { file, environment = {} } = options;
  const draft = defaultDraft(DECLARED.globals, DECLARED.sections);
  const read = file === undefined ? NOTHING_READ : readConfigText(draft, file, DECLARED);
  const isSaid = (section: string, key: string): boolean =>
    read.gives(section, key) || givesVariable(environment, section, key);
  if (options.root !== undefined && (file === undefined || !isSaid("", "data_dir"))) {
    rootPaths(draft, options.root, read.gives);
  }
  const { instance } = options.flags ?? {};
  if (instance !== undefined) {
    fillConditional(draft);
    moveForInstance(draft, instance);
  }
  const refused = applyEnvironment(draft, environment, DECLARED);
  applyFlags(draft, options.flags ?? {});
  const moved = placeData(draft, { isSaid, exists: options.exists ?? (() => false) });
  const isOn = ({ section, index }: MistakeWhileOff): boolean =>
    !isOff(draftElements(draft, section)[index]);
  fillConditional(draft);
  const mistakes = [
    ...read.mistakes,
    ...refused,
    // The environment may have switched it on.
    ...read.mistakesWhileOff.filter(isOn).map(({ error }) => error),
    ...contradictions(draft, read, file?.path),
  ];
  if (options.judge === undefined) throwMistakes(mistakes);
  const ignored = DECLARED.sections.flatMap(({ name, ignored }) =>
    ignored !== undefined && read.mentioned.has(name) ? [ignored] : [],
  );
  const skipped = read.mistakesWhileOff.map(
    ({ error }) => `${error.brief}; left out, the section is off`,
  );
  const idle = [
    ...idleVariables(draft, environment, DECLARED.sections),
    ...misspeltVariables(environment, [DECLARED.globals, ...DECLARED.sections]),
    ...idleSettings(draft),
  ];
  const config = freeze(draft);
  const mismatches = mistakes.length === 0 ? protocolMismatches(config) : [];
  const loaded: LoadedConfig = {
    config,
    notes: [...ignored, ...read.notes, ...skipped, ...idle, ...mismatches, ...moved],
    isGiven: (section) => read.mentioned.has(section) || givesVariable(environment, section),
    placeOf(section, key) {
      const written = read.mentioned.get(section);
      if (file === undefined || written === undefined) return { source: "" };
      const place = read.placeOf(key === undefined ? [written] : [written, key]);
      if (place === undefined) return { source: "" };
      return { place, source: `${file.path}:${place.line}:${place.column}` };
    },
  };
  const isWhole = ({ section = "" }: ConfigError): boolean => !read.isIncomplete(section);
  throwMistakes([...mistakes, ...(options.judge?.(loaded) ?? []).filter(isWhole)]);
  return loaded;
}

/** Finds features that are switched on but not built: `section [collectd]: the collectd listener is not available yet`. */
export function findUnavailable(config: DaemonConfig): readonly ConfigError[] {
  return DECLARED.sections.flatMap((section) => {
    const elements = elementsOf(Reflect.get(config, section.name));
    const what = section.unavailable(elements.filter((element) => !isOff(element)));
    if (what === undefined) return [];
    const message = `section [${section.name}]: ${what} is not available yet`;
    return [new ConfigError(message, { section: section.name })];
  });
}

/** All declared sections, in the order of printing; for the configuration API. */
export function declaredSections(): readonly Section[] {
  return DECLARED.sections;
}

/** The top-level keys as a section. */
export function declaredGlobals(): Section {
  return DECLARED.globals;
}

/** The one spot where a list of sections forgets what their values look like. */
function erased(section: unknown): Section {
  return section as Section;
}

function applyFlags(draft: ConfigDraft, flags: ConfigFlags): void {
  const set = (section: string, key: string, value: string | undefined): void => {
    const values = draft.get(section);
    if (value !== undefined && value !== "" && values !== undefined && !Array.isArray(values))
      values[key] = value;
  };
  set("", "hostname", flags.hostname);
  set("logging", "file", flags.logFile);
  set("logging", "level", flags.logLevel);
}

function fillConditional(draft: ConfigDraft): void {
  for (const section of DECLARED.sections)
    for (const element of draftElements(draft, section.name))
      Object.assign(element, section.conditional(element));
}

/** Finds contradictions. Sections with a mistake are left out, because the value that they lack may be misspelt. */
function contradictions(
  draft: ConfigDraft,
  read: ReadConfig,
  path: string | undefined,
): readonly ConfigError[] {
  const hostname = String(draftElements(draft, "")[0]?.["hostname"] ?? "");
  const between = [...portProblems(draft)];
  return [DECLARED.globals, ...DECLARED.sections]
    .filter(({ name }) => !read.isIncomplete(name))
    .flatMap((section) =>
      [
        ...sectionProblems(section, draftElements(draft, section.name), { hostname }),
        ...between.filter((problem) => problem.section === section.name),
      ].map((problem) => contradiction(problem, { section, read, path })),
    );
}

function draftElements(draft: ConfigDraft, name: string): Draft[] {
  const value = draft.get(name);
  if (value === undefined) return [];
  return Array.isArray(value) ? value : [value];
}

function elementsOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [value];
}

function freeze(draft: ConfigDraft): DaemonConfig {
  const values: Record<string, unknown> = {};
  for (const [name, value] of draft) {
    if (name === "") Object.assign(values, value);
    else values[name] = value;
  }
  // Every declared section has been set, each decoded by the fields its type comes from.
  return deepFreeze(structuredClone(values)) as unknown as DaemonConfig;
}

/** Freezes a value and everything in it; returns it. */
export function deepFreeze<T>(value: T): T {
  if (typeof value === "object" && value !== null) {
    for (const inner of Object.values(value)) deepFreeze(inner);
    Object.freeze(value);
  }
  return value;
}
