/** Generates the configuration reference: every key with its type, default and description. */

import { type Field, type FieldShape, type Fields, valuesOf } from "#config/field.ts";
import { declaredGlobals, declaredSections } from "#config/load.ts";
import type { Section } from "#config/section.ts";
import { liveKeys } from "#daemon/live-settings.ts";
import { HANDLER_KINDS } from "#handlers/kinds/registry.ts";
import { DISCOVERY_SECTIONS } from "#ingest/inputs/discovery-sections.ts";
import { formatGoDuration } from "#lib/duration.ts";
import type { Int64 } from "#lib/int64.ts";
import { keyDoc } from "./key-docs.ts";
import { code, prose, splitDefault, table } from "./markdown.ts";

const SOURCES =
  "influxdb sql prometheus scraper mqtt-input kafka-input email-input graphite collectd opentsdb udp".split(
    " ",
  );
const RECEIVERS = [...HANDLER_KINDS.map(({ kind }) => kind), "httppost"];

/** Section names by category. All other sections configure the server itself. */
const PARTS: readonly (readonly [title: string, names: readonly string[]])[] = [
  ["Data sources", SOURCES],
  ["Receivers", RECEIVERS],
  ["Service discovery and autoscaling", [...DISCOVERY_SECTIONS, "swarm"]],
];

/** Keys that many sections share. They are described once, and the sections link to them. */
const SHARED = [
  {
    title: "TLS client keys",
    keys: /^(ssl-(ca|cert|key)|insecure-skip-verify)$/,
    from: "influxdb",
  },
  { title: "SASL keys", keys: /^sasl[-_]/, from: "kafka" },
] as const;

const COMMON_TITLE = "Common keys";

export function configurationTables(): string {
  const sections = declaredSections();
  const parts = partsOf(sections.filter((section) => !isWithoutEffect(section)));
  const shown = parts.flatMap(([, inside]) => inside);
  const common = commonRows(shown);
  const unsupported = sections.filter(isWithoutEffect);
  const names = (wantsIgnored: boolean): string =>
    unsupported
      .filter(({ ignored }) => (ignored !== undefined) === wantsIgnored)
      .map(({ name }) => code(`[${name}]`))
      .join(", ");
  return [
    table(
      ["Category", "Sections"],
      parts.map(([title, inside]) => [title, inside.map(({ name }) => linkTo(name)).join(", ")]),
    ),
    "## Global keys",
    keyTable(keyRows(declaredGlobals().fields, [""])),
    ...shown.flatMap((section) => sectionText(section, common)),
    `## ${COMMON_TITLE}`,
    "These keys have the same meaning and default in every section that lists them as common keys.",
    keyTable([...common.values()].toSorted((a, b) => (a.key < b.key ? -1 : 1))),
    ...SHARED.flatMap(({ title, keys, from }) => {
      const { fields = {} } = sections.find(({ name }) => name === from) ?? {};
      return [`## ${title}`, keyTable(keyRows(fields, [from]).filter(({ key }) => keys.test(key)))];
    }),
    "## Unsupported sections",
    `These sections of InfluxData Kapacitor are accepted and ignored: ${names(true)}.`,
    `These sections are accepted only while they are disabled: ${names(false)}.`,
  ].join("\n\n");
}

const linkTo = (name: string): string => `[${name}](#${name})`;

function partsOf(sections: readonly Section[]): readonly (readonly [string, readonly Section[]])[] {
  const named = new Set(PARTS.flatMap(([, names]) => names));
  return [
    ["Server", sections.filter(({ name }) => !named.has(name))],
    ...PARTS.map(
      ([title, names]) => [title, sections.filter(({ name }) => names.includes(name))] as const,
    ),
  ];
}

/** Keys that have no description, either in their section or in `key-docs.ts`. */
export function keysWithoutDoc(): readonly string[] {
  return declaredSections()
    .filter((section) => !isWithoutEffect(section))
    .flatMap(({ name, fields }) =>
      keyRows(fields, [name])
        .filter(({ doc }) => doc === "")
        .map(({ key }) => `${name} ${key}`),
    );
}

/** True for sections that are ignored, or rejected when enabled. */
function isWithoutEffect(section: Section): boolean {
  const enabled = { ...valuesOf(section.fields, "initial"), enabled: true };
  return section.ignored !== undefined || section.unavailable([enabled]) !== undefined;
}

function sectionText(section: Section, common: ReadonlyMap<string, KeyRow>): readonly string[] {
  const { name, doc, list, overridable } = section;
  const title = list === undefined ? `[${name}]` : `[[${name}]]`;
  const { rows, shared } = rowsOf(section);
  const own = rows.filter((row) => !common.has(printed(row)));
  const names = rows.filter((row) => !own.includes(row)).map(({ key }) => code(key));
  const links = shared.map(({ title: shown }) => `[${shown}](#${anchor(shown)})`);
  return [
    `## ${code(title)}`,
    overridable ? prose(doc) : `${prose(doc)} ${restartNote(name)}`,
    names.length === 0 ? "" : `[${COMMON_TITLE}](#${anchor(COMMON_TITLE)}): ${names.join(", ")}.`,
    keyTable(own),
    links.length === 0 ? "" : `This section also accepts the ${links.join(" and the ")}.`,
  ].filter((paragraph) => paragraph !== "");
}

/** The groups of `SHARED` keys that a section has, and the rows of its other keys. */
function rowsOf({ name, fields }: Section) {
  const all = keyRows(fields, [name]);
  const shared = SHARED.filter(({ keys }) => all.filter(({ key }) => keys.test(key)).length > 1);
  return { shared, rows: all.filter(({ key }) => !shared.some(({ keys }) => keys.test(key))) };
}

/**
 * The rows that several sections would repeat, by their text. Only a key's most frequent row is
 * common, so that its name identifies one row of that table.
 */
function commonRows(sections: readonly Section[]): ReadonlyMap<string, KeyRow> {
  const rows = sections.flatMap((section) => rowsOf(section).rows).filter((row) => !isIgnored(row));
  const common = [...Map.groupBy(rows, ({ key }) => key).values()].flatMap((sameKey) => {
    const variants = [...Map.groupBy(sameKey, printed).values()];
    const [mostFrequent = []] = variants.toSorted((a, b) => b.length - a.length);
    return mostFrequent.length > 1 ? mostFrequent.slice(0, 1) : [];
  });
  return new Map(common.map((row) => [printed(row), row]));
}

function restartNote(section: string): string {
  const live = liveKeys(section);
  const except = live.length === 0 ? "" : `, except for ${live.map(code).join(", ")}`;
  return `Changes require a restart${except}.`;
}

const anchor = (title: string): string => title.toLowerCase().replaceAll(" ", "-");

interface KeyRow {
  readonly key: string;
  readonly field: Field<unknown>;
  readonly doc: string;
}

const TYPES: Readonly<Record<FieldShape["kind"], string>> = {
  text: "string",
  flag: "boolean",
  integer: "integer",
  float: "float",
  duration: "duration",
  texts: "list of strings",
  "text-map": "table of strings",
  "texts-map": "table of lists",
  table: "table",
  "table-map": "table of tables",
};

const isIgnored = ({ doc }: KeyRow): boolean => doc.startsWith("Accepted");

/** Keys that are accepted for compatibility only are listed below the table, by name. */
function keyTable(rows: readonly KeyRow[]): string {
  const ignored = rows.filter(isIgnored).map(({ key }) => code(key));
  const cells = rows.filter((row) => !isIgnored(row)).map(cellsOf);
  return [
    ...(cells.length === 0 ? [] : [table(["Key", "Type", "Default", "Description"], cells)]),
    ...(ignored.length === 0
      ? []
      : [`Accepted for compatibility and ignored: ${ignored.join(", ")}.`]),
  ].join("\n\n");
}

function cellsOf({ key, field, doc }: KeyRow): readonly string[] {
  const { text, initial } = splitDefault(doc);
  const shown = initial === "" ? defaultText(field) : prose(initial);
  return [code(key), TYPES[field.shape.kind], shown, prose(text)];
}

const printed = (row: KeyRow): string => cellsOf(row).join("|");

/** `path` starts with the section name. */
function keyRows(fields: Fields, path: readonly string[]): KeyRow[] {
  return Object.entries(fields).flatMap(([name, field]) => {
    if (field.isHidden) return [];
    const inner = [...path, name];
    if (field.shape.kind === "table") return keyRows(field.shape.fields, inner);
    const [section = "", ...keys] = inner;
    const key = keys.join(".");
    const own = { key, field, doc: field.doc === "" ? keyDoc(section, key) : field.doc };
    if (field.shape.kind !== "table-map") return [own];
    return [own, ...keyRows(field.shape.fields, [...inner, "NAME"])];
  });
}

function defaultText({ shape, initial }: Field<unknown>): string {
  if (shape.kind === "duration") {
    const whole = formatGoDuration(initial as Int64).replace(/(?<=[a-z])0m0s$|(?<=[a-z])0s$/, "");
    return code(`"${whole}"`);
  }
  const text = JSON.stringify(initial);
  return text === '""' || text === "[]" || text === "{}" ? "–" : code(text);
}
