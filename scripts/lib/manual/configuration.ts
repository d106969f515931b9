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

export function configurationTables(): string {
  const sections = declaredSections();
  const parts = partsOf(sections.filter((section) => !isWithoutEffect(section)));
  const unsupported = sections.filter(isWithoutEffect);
  const names = (isIgnored: boolean): string =>
    unsupported
      .filter(({ ignored }) => (ignored !== undefined) === isIgnored)
      .map(({ name }) => code(`[${name}]`))
      .join(", ");
  return [
    table(
      ["Category", "Sections"],
      parts.map(([title, inside]) => [title, inside.map(({ name }) => linkTo(name)).join(", ")]),
    ),
    "## Global keys",
    keyTable(keyRows(declaredGlobals().fields, [""])),
    ...parts.flatMap(([, inside]) => inside).flatMap(sectionText),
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

function sectionText({ name, doc, list, overridable, fields }: Section): readonly string[] {
  const title = list === undefined ? `[${name}]` : `[[${name}]]`;
  const all = keyRows(fields, [name]);
  const shared = SHARED.filter(({ keys }) => all.filter(({ key }) => keys.test(key)).length > 1);
  const own = all.filter(({ key }) => !shared.some(({ keys }) => keys.test(key)));
  const links = shared.map(({ title: shown }) => `[${shown}](#${anchor(shown)})`);
  return [
    `## ${code(title)}`,
    overridable ? prose(doc) : `${prose(doc)} ${restartNote(name)}`,
    keyTable(own),
    ...(links.length === 0 ? [] : [`This section also accepts the ${links.join(" and the ")}.`]),
  ];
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

/** Keys that are accepted for compatibility only are listed below the table, by name. */
function keyTable(rows: readonly KeyRow[]): string {
  const isIgnored = ({ doc }: KeyRow): boolean => doc.startsWith("Accepted");
  const ignored = rows.filter(isIgnored).map(({ key }) => code(key));
  const cells = rows
    .filter((row) => !isIgnored(row))
    .map(({ key, field, doc }) => {
      const { text, initial } = splitDefault(doc);
      const shown = initial === "" ? defaultText(field) : prose(initial);
      return [code(key), TYPES[field.shape.kind], shown, prose(text)];
    });
  const note = `Accepted for compatibility and ignored: ${ignored.join(", ")}.`;
  const keys = table(["Key", "Type", "Default", "Description"], cells);
  return ignored.length === 0 ? keys : `${keys}\n\n${note}`;
}

/** `path` starts with the section name. */
function keyRows(fields: Fields, path: readonly string[]): KeyRow[] {
  return Object.entries(fields).flatMap(([name, field]) => {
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
