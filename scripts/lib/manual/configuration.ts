/** Every key of the configuration file, with its default. What many sections have stands in one table. */

import { type Field, type Fields, valuesOf } from "#config/field.ts";
import { declaredGlobals, declaredSections } from "#config/load.ts";
import type { Section } from "#config/section.ts";
import { DISCOVERY_SECTIONS } from "#daemon/discovery-sections.ts";
import { liveKeys } from "#daemon/live-settings.ts";
import { HANDLER_KINDS } from "#handlers/kinds/registry.ts";
import { formatGoDuration } from "#lib/duration.ts";
import type { Int64 } from "#lib/int64.ts";
import { keyDoc } from "./key-docs.ts";
import { code, prose, table } from "./markdown.ts";

const SOURCES =
  "influxdb prometheus scraper mqtt-input kafka-input graphite collectd opentsdb udp".split(" ");
const RECEIVERS = [...HANDLER_KINDS.map(({ kind }) => kind), "httppost"];

/** Sections by what people look for; the rest is the server itself. */
const PARTS: readonly (readonly [title: string, names: readonly string[]])[] = [
  ["data", SOURCES],
  ["receivers", RECEIVERS],
  ["targets to scrape and scale", [...DISCOVERY_SECTIONS, "swarm"]],
];

const COMMON = "Keys of many sections";

export function configurationTables(): string {
  const sections = declaredSections();
  const parts = partsOf(sections.filter((section) => !isWithoutEffect(section)));
  const others = sections.filter(isWithoutEffect);
  return [
    table(
      ["section", ""],
      parts.map(([title, inside]) => [title, inside.map(({ name }) => linkTo(name)).join(", ")]),
    ),
    "",
    "## Global keys",
    "",
    rows(declaredGlobals().fields, ""),
    "",
    `## ${COMMON}`,
    "",
    table(
      ["key", "what"],
      [...commonKeys].map(([key, doc]) => [code(key), prose(doc)]),
    ),
    ...parts.flatMap(([, inside]) => inside).flatMap(sectionText),
    "",
    "## Accepted without effect",
    "",
    "These sections of the original are read, so that its files go on working. The daemon refuses those marked * when they are " +
      "enabled, because what they switch on does not exist here.",
    "",
    others
      .map((section) => `${code(`[${section.name}]`)}${section.ignored === undefined ? "*" : ""}`)
      .join(", "),
  ].join("\n");
}

const linkTo = (name: string): string => `[${name}](#${name})`;

function partsOf(sections: readonly Section[]): readonly (readonly [string, readonly Section[]])[] {
  const named = new Set(PARTS.flatMap(([, names]) => names));
  return [
    ["server", sections.filter(({ name }) => !named.has(name))],
    ...PARTS.map(
      ([title, names]) => [title, sections.filter(({ name }) => names.includes(name))] as const,
    ),
  ];
}

/** Keys of which neither their section nor `key-docs.ts` says anything. */
export function keysWithoutDoc(): readonly string[] {
  return declaredSections()
    .filter((section) => !isWithoutEffect(section))
    .flatMap(({ name, fields }) =>
      fieldRows(fields, [name])
        .filter((cells) => cells.at(-1) === "")
        .map(([key = ""]) => `${name} ${key}`),
    );
}

/** Sections that do nothing here: ignored ones, and those that are refused when they are switched on. */
function isWithoutEffect(section: Section): boolean {
  const enabled = { ...valuesOf(section.fields, "initial"), enabled: true };
  return section.ignored !== undefined || section.unavailable([enabled]) !== undefined;
}

function sectionText({ name, doc, list, overridable, fields }: Section): readonly string[] {
  const notes = [prose(doc), overridable ? "" : liveText(name)];
  // Links lead to the name without brackets.
  const title = list === undefined ? `[${name}]` : `[[${name}]]`;
  return ["", `## ${code(title)}`, "", notes.join(" ").trim(), "", rows(fields, name)];
}

/** Names the keys of a section that change without a restart, where the section cannot change as a whole. */
function liveText(section: string): string {
  const live = liveKeys(section);
  return live.length === 0 ? "*Restart.*" : `*Restart*, but for ${live.map(code).join(", ")}.`;
}

/** A table of the section's own keys, and below it those that need no more than their name. */
function rows(fields: Fields, section: string): string {
  const all = fieldRows(fields, [section]);
  const isCommon = ([key = "", , what = ""]: readonly string[]): boolean =>
    commonKeys.get(key.replaceAll("`", "")) === what;
  const isIdle = ([, , what = ""]: readonly string[]): boolean => what.startsWith("Accepted");
  const own = all.filter((row) => !isCommon(row) && !isIdle(row));
  const named = (some: readonly (readonly string[])[]): string =>
    [...new Set(some.map((row) => (withDefault(row)[0] ?? "").replace(FAMILY, "$1…")))].join(", ");
  // The page says once that other sections are switched on.
  const isServer = !PARTS.some(([, names]) => names.includes(section));
  const common = all.filter((row) => isCommon(row) && (isServer || row.join() !== SWITCH));
  const idle = all.filter(isIdle);
  return [
    ...(own.length === 0 ? [] : [table(["key", "what"], own.map(withDefault))]),
    ...(common.length === 0 ? [] : [`[Also](#${anchor(COMMON)}): ${named(common)}.`]),
    ...(idle.length === 0 ? [] : [`Accepted without effect: ${named(idle)}.`]),
  ].join("\n\n");
}

/** A key with its default as a file has it. Defaults that say nothing are left out. */
const withDefault = ([key = "", initial = "", what = ""]: readonly string[]): string[] => [
  UNSET.has(initial) ? key : `${key.slice(0, -1)} = ${initial.slice(1)}`,
  what,
];

/** The row of `enabled` where it is off by default. */
const SWITCH = [code("enabled"), code("false"), keyDoc("", "enabled")].join();

/** Keys that come together. */
const FAMILY = /(?<=^`)(ssl-|sasl[-_]|meta-).*(?=`$)/;

const anchor = (title: string): string => title.toLowerCase().replaceAll(" ", "-");

/** Defaults that say nothing. */
const UNSET: ReadonlySet<string> = new Set(["", code("false"), code("0")]);

/** Keys that mean the same in many sections. */
const commonKeys: ReadonlyMap<string, string> = new Map(
  [
    "enabled",
    "global",
    "state-changes-only",
    "username",
    "password",
    "retention-policy",
    "url",
    "token",
    "api-key",
    "ssl-ca",
    "ssl-cert",
    "ssl-key",
    "insecure-skip-verify",
    "ssl-server-name",
    "sasl-mechanism",
    "sasl-username",
    "sasl-password",
    "sasl-access-token",
    "sasl_extensions",
    ...[
      "service",
      "token-url",
      "client-id",
      "client-secret",
      "scopes",
      "tenant-id",
      "parameters",
    ].map((key) => `sasl-oauth-${key}`),
  ].map((key) => [key, commonDoc(key)]),
);

/** Without a text for all sections, that of the first section with the key. */
function commonDoc(key: string): string {
  const general = keyDoc("", key);
  if (general !== "") return general;
  for (const { name, fields } of declaredSections()) {
    const field = fields[key];
    if (field !== undefined) return docOf(field, name, key);
  }
  throw new Error(`no section has ${key}`);
}

/** Rows of key, default and meaning. `path` begins with the section. */
function fieldRows(fields: Fields, path: readonly string[]): string[][] {
  return Object.entries(fields).flatMap(([key, field]) => {
    const inner = [...path, key];
    if (field.shape.kind === "table") return fieldRows(field.shape.fields, inner);
    const [section = "", ...keys] = inner;
    const name = keys.join(".");
    const own = [code(name), defaultText(field), prose(docOf(field, section, name))];
    if (field.shape.kind !== "table-map") return [own];
    return [own, ...fieldRows(field.shape.fields, [...inner, "NAME"])];
  });
}

function docOf({ doc }: Field<unknown>, section: string, key: string): string {
  return doc === "" ? keyDoc(section, key) : doc;
}

function defaultText({ shape, initial }: Field<unknown>): string {
  if (shape.kind === "duration") {
    const whole = formatGoDuration(initial as Int64).replace(/(?<=[a-z])0m0s$|(?<=[a-z])0s$/, "");
    return whole === "0s" ? "" : code(`"${whole}"`);
  }
  const text = JSON.stringify(initial);
  return text === '""' || text === "[]" || text === "{}" ? "" : code(text);
}
