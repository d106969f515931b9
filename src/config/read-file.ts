/**
 * Configuration text into a draft of every section: parse, lay over defaults, point at mistakes.
 *
 * The original ignores what it does not know; here an unknown section or key is an error, because a setting that silently does
 * nothing is found only when an alert does not come. All mistakes are reported, one line each:
 * `parse config: FILE:LINE:COLUMN: section [S], key K: expected …, found …`.
 */

import { knownName } from "#lib/case-insensitive.ts";
import { nearestName, suggest } from "#lib/did-you-mean.ts";
import {
  ConfigError,
  type ConfigErrorOptions,
  type ConfigPath,
  FieldError,
} from "./config-error.ts";
import { type Draft, decodeTable, describe, isTable } from "./decode.ts";
import { checkDurations } from "./durations.ts";
import { valuesOf } from "./field.ts";
import { LIST_ELEMENTS_MAX } from "./limits.ts";
import type { Section } from "./section.ts";
import { KeyPlaces, type Place } from "./toml/locate.ts";
import { parseToml, type SyntaxMistake } from "./toml/parse.ts";

/** A configuration under construction: a table, or a list of tables, per section; the top level under "". */
export type ConfigDraft = Map<string, Draft | Draft[]>;

export interface ConfigText {
  /** As the operator named it; shown in errors. */
  readonly path: string;
  readonly text: string;
}

/** The compiled defaults: one element where a section has a lone default, else none. */
export function defaultDraft(globals: Section, sections: readonly Section[]): ConfigDraft {
  const draft: ConfigDraft = new Map();
  for (const section of [globals, ...sections]) {
    const initial: Draft = { ...valuesOf(section.fields, "initial") };
    draft.set(section.name, section.list === undefined ? initial : loneElement(section, initial));
  }
  return draft;
}

function loneElement(section: Section, initial: Draft): Draft[] {
  return section.list?.lone === true ? [initial] : [];
}

/** A mistake in an element that is off: it counts only if something switches the element on after all. */
export interface MistakeWhileOff {
  readonly section: string;
  readonly index: number;
  readonly error: ConfigError;
}

export interface ReadConfig {
  /** Sections that the file has, and how it spells them. */
  readonly mentioned: ReadonlyMap<string, string>;
  readonly notes: readonly string[];
  readonly mistakes: readonly ConfigError[];
  readonly mistakesWhileOff: readonly MistakeWhileOff[];
  /** Not all of it could be read, so that what it leaves out says nothing. */
  isIncomplete(section: string): boolean;
  isWritten(path: ConfigPath): boolean;
  /** Has the file a value for the key of a section, or of the top level (""), in whatever case it is written? */
  gives(section: string, key: string): boolean;
  /** The place of a section, or of one of its keys, in the file. */
  placeOf(path: ConfigPath): Place | undefined;
}

export const NOTHING_READ: ReadConfig = {
  mentioned: new Map(),
  notes: [],
  mistakes: [],
  mistakesWhileOff: [],
  isIncomplete: () => false,
  isWritten: () => false,
  gives: () => false,
  placeOf: () => undefined,
};

interface DeclaredSections {
  readonly globals: Section;
  readonly sections: readonly Section[];
}

/** Lays a file over the draft. Mistakes are left out and returned. */
export function readConfigText(
  draft: ConfigDraft,
  file: ConfigText,
  declared: DeclaredSections,
): ReadConfig {
  const toml = parseToml(file.text);
  const byName = new Map(declared.sections.map((section) => [section.name, section]));
  const names = [...byName.keys(), ...Object.keys(declared.globals.fields)];
  const mentioned = new Map<string, string>();
  const noted: FieldError[] = [];
  const wrong: FieldError[] = [];
  const off: { section: string; index: number; error: FieldError }[] = [];
  const reader: ElementReader = {
    refuse: (error) => wrong.push(error),
    note: (error) => noted.push(error),
    skip: (section, index, error) => off.push({ section, index, error }),
  };
  for (const [written, value] of Object.entries(withoutRetired(declared.globals, toml.tables))) {
    const name = knownName(written, names);
    const section = byName.get(name ?? "");
    try {
      if (section !== undefined) {
        mentioned.set(section.name, written);
        const base = draft.get(section.name);
        draft.set(section.name, readSection(section, value, base, { path: [written], reader }));
      } else if (name !== undefined) {
        const top = decodeTable(declared.globals.fields, { [written]: value }, draft.get(""), []);
        draft.set("", top);
      } else {
        const what = isTable(value) || describe(value) === "a list of tables" ? "section" : "key";
        const near = nearestName(written, names);
        const advice = near === undefined ? "kapacitord config shows all" : suggest(written, names);
        throw new FieldError(
          [written],
          `unknown ${what}, ${advice}`,
          what === "section" ? "unknown-section" : undefined,
        );
      }
    } catch (error) {
      if (!(error instanceof FieldError)) throw error;
      wrong.push(error);
    }
  }
  const places = lazy(() => new KeyPlaces(toml.text));
  const place = (error: FieldError): ConfigError =>
    located(misplaced(error, declared), file, byName, places());
  const mistakes = [
    ...toml.mistakes.map((mistake) => syntaxError(mistake, file)),
    ...wrong.map(place),
  ];
  const incomplete = new Set(wrong.map(({ path }) => knownName(String(path[0]), names) ?? ""));
  for (const written of toml.incomplete ?? []) incomplete.add(knownName(written, names) ?? "");
  return {
    mentioned,
    notes: noted.map((error) => place(error).brief),
    mistakes,
    mistakesWhileOff: off.map((mistake) => ({ ...mistake, error: place(mistake.error) })),
    isIncomplete: (section) => toml.incomplete === undefined || incomplete.has(section),
    isWritten: (path) => places().has(path),
    gives: (section, key) => {
      const table = section === "" ? toml.tables : toml.tables[mentioned.get(section) ?? ""];
      if (!isTable(table)) return false;
      return Object.keys(table).some((name) => knownName(name, [key]) !== undefined);
    },
    placeOf: (path) => places().of(path),
  };
}

/** Places are looked for when there is something to say. */
function lazy<T>(make: () => T): () => T {
  let made: { readonly value: T } | undefined;
  return () => {
    made ??= { value: make() };
    return made.value;
  };
}

/** A mistake at a place of the file, in the words of a start. */
function parseError(
  { path }: ConfigText,
  place: Place,
  what: string,
  options: ConfigErrorOptions = {},
): ConfigError {
  const source = `${path}:${place.line}:${place.column}`;
  const brief = `${source}: ${what}`;
  return new ConfigError(`parse config: ${brief}`, { ...options, source, place, brief });
}

function syntaxError({ place, what }: SyntaxMistake, file: ConfigText): ConfigError {
  return parseError(file, place, `invalid TOML: ${what}`);
}

/** Collects mistakes; none ends the reading. */
interface ElementReader {
  refuse(error: FieldError): void;
  note(error: FieldError): void;
  skip(section: string, index: number, error: FieldError): void;
}

interface SectionPlace {
  readonly path: ConfigPath;
  readonly reader: ElementReader;
}

function readSection(
  section: Section,
  value: unknown,
  base: Draft | Draft[] | undefined,
  { path, reader }: SectionPlace,
): Draft | Draft[] {
  const read = (element: unknown, under: unknown, at: ConfigPath): Draft =>
    readElement(section, element, under, { path: at, reader });
  if (section.list === undefined) {
    if (Array.isArray(value) && value.every(isTable))
      throw new FieldError(path, `expected one table [${section.name}], found a list of tables`);
    return read(value, base, path);
  }
  if (!Array.isArray(value)) return [read(value, lone(section), path)];
  if (value.length > LIST_ELEMENTS_MAX)
    throw new FieldError(path, `expected at most ${LIST_ELEMENTS_MAX} elements`);
  if (value.length === 1) return [read(value[0], lone(section), [...path, 0])];
  const zero = valuesOf(section.fields, "zero");
  return value.map((element, i) => read(element, zero, [...path, i]));
}

/** One table. Keys that cannot be read are left out; in an element that is off they are not held against it. */
function readElement(
  section: Section,
  value: unknown,
  base: unknown,
  { path, reader }: SectionPlace,
): Draft {
  if (!isTable(value)) return decodeTable(section.fields, value, base, path);
  const written = withoutRetired(section, value);
  const table = { ...written, ...section.implied(written) };
  const mistakes: FieldError[] = [];
  const refuse = (mistake: FieldError): void => void mistakes.push(mistake);
  const decoded = decodeTable(section.fields, table, base, path, refuse);
  const readable = without(table, mistakes, path);
  checkDurations(section.fields, readable, path, { refuse, note: reader.note });
  if (mistakes.length === 0) return decoded;
  const index = typeof path[1] === "number" ? path[1] : 0;
  for (const mistake of mistakes) {
    if (saysOff(table)) reader.skip(section.name, index, mistake);
    else reader.refuse(mistake);
  }
  return decodeTable(section.fields, without(table, mistakes, path), base, path);
}

/** The table without the keys in which the mistakes are. */
function without(table: Draft, mistakes: readonly FieldError[], { length }: ConfigPath): Draft {
  const wrong = new Set(mistakes.map((mistake) => mistake.path[length]));
  return Object.fromEntries(Object.entries(table).filter(([name]) => !wrong.has(name)));
}

/** Only who says so: a misspelt `enabled` is a mistake, too, and must not excuse itself. */
function saysOff(written: Draft): boolean {
  const key = Object.keys(written).find((name) => knownName(name, ["enabled"]) !== undefined);
  return key !== undefined && written[key] === false;
}

function withoutRetired(
  { retired }: Section,
  table: Readonly<Record<string, unknown>>,
): Readonly<Record<string, unknown>> {
  const members = Object.entries(table);
  return Object.fromEntries(members.filter(([name]) => knownName(name, retired) === undefined));
}

/** The values that the keys of a single block replace: the default element where the section has one, else zero values. */
function lone(section: Section): unknown {
  return valuesOf(section.fields, section.list?.lone === true ? "lone" : "zero");
}

/** A key that no key of its section is like, and that stands elsewhere. */
function misplaced(error: FieldError, { globals, sections }: DeclaredSections): FieldError {
  if (error.code !== "unrelated-key") return error;
  const has = ({ fields }: Section): boolean =>
    knownName(String(error.path.at(-1)), Object.keys(fields)) !== undefined;
  const owners = sections.filter(has);
  const [owner] = owners;
  if (has(globals))
    return new FieldError(error.path, "unknown key here, it stands above the first section");
  // A key of many sections, such as url, is no sign of any.
  return owner === undefined || owners.length > 1
    ? error
    : new FieldError(error.path, `unknown key here, it stands in [${owner.name}]`);
}

function located(
  error: FieldError,
  file: ConfigText,
  sections: ReadonlyMap<string, Section>,
  places: KeyPlaces,
): ConfigError {
  const [first, ...rest] = error.path;
  const section = sections.get(knownName(String(first), [...sections.keys()]) ?? "");
  const keyPath = section === undefined ? error.path : rest.filter((p) => typeof p === "string");
  const key = keyPath.join(".");
  const where = section === undefined ? "" : `section ${header(section, error.path)}`;
  const what = unknownSection(error) || key === "" ? "" : `key ${key}`;
  const place = [where, what].filter((part) => part !== "").join(", ");
  const about = place === "" ? `section [${String(first)}]` : place;
  return parseError(file, places.of(error.path) ?? FILE_START, `${about}: ${error.message}`, {
    key,
    ...(section === undefined ? {} : { section: section.name }),
  });
}

export const FILE_START: Place = { line: 1, column: 1 };

function unknownSection(error: FieldError): boolean {
  return error.code === "unknown-section";
}

/** `[http]`, `[[slack]]`, or `[[slack]] #2` where there are more elements. */
function header(section: Section, path: ConfigPath): string {
  if (section.list === undefined || typeof path[1] !== "number") return `[${section.name}]`;
  return `[[${section.name}]]${path[1] > 0 ? ` #${path[1] + 1}` : ""}`;
}
