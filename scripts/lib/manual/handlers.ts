/** Options of an alert handler, as a handler file and as a script write them. */

import { SECTIONS } from "#config/sections/registry.ts";
import { HANDLER_KINDS } from "#handlers/kinds/registry.ts";
import { optionWords } from "#handlers/options/option-words.ts";
import { code, prose, table } from "./markdown.ts";
import { parameters } from "./nodes.ts";

export function handlerTable(name: string): string | undefined {
  const handler = HANDLER_KINDS.find(({ kind }) => kind === name);
  if (handler === undefined) return undefined;
  const { doc, tick } = handler;
  const section = SECTIONS.find((one) => one.name === name);
  const configured = section === undefined ? "" : ` [Configuration](configuration.md#${name}).`;
  const options = optionWords(handler);
  const rows = options.map((option) => [
    `${code(option.name)}${TEMPLATE.test(option.doc) ? "\\*" : ""}${option.takes === "text" ? "" : ` (${option.takes})`}`,
    prose(option.doc.replace(SECTIONS_DEFAULT, ".").replace(TEMPLATE, "")),
  ]);
  const names = options.map((option) => option.name);
  return [
    `${prose(doc)}${configured}`,
    ...(rows.length === 0 ? [] : [table(["option", "what"], rows)]),
    ...(tick === undefined ? [] : [`In scripts: ${inScripts(tick.property, names)}.`]),
  ].join("\n\n");
}

/** The kinds, as links to their parts of the page. */
export function handlerIndex(): string {
  const kinds = HANDLER_KINDS.map(({ kind }) => kind).toSorted();
  return kinds.map((kind) => `[${kind}](#${kind})`).join(", ");
}

/** The page says it once for all. */
const SECTIONS_DEFAULT = /[;.,] default the section's\.$/;

/** Such options have a mark, which the page explains. */
const TEMPLATE = /[;.] (?:a template|templates)(?=[;.])/i;

type Property = NonNullable<(typeof HANDLER_KINDS)[number]["tick"]>["property"];

/** The property that adds the handler, and those of its options whose names do not follow from the options'. */
function inScripts(property: Property, options: readonly string[]): string {
  const known = new Set(options.map(propertyOf));
  const others = (property.opens?.properties ?? []).filter(({ name }) => !known.has(name));
  return [property, ...others].map((one) => code(`.${one.name}${parameters(one)}`)).join(" ");
}

/** `icon-emoji` → `iconEmoji`. */
const propertyOf = (option: string): string =>
  option.replace(/[-_](.)/g, (_, letter: string) => letter.toUpperCase());
