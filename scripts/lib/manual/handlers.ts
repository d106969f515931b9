/** Generates the option tables of alert handlers, for handler files and for scripts. */

import { SECTIONS } from "#config/sections/registry.ts";
import { HANDLER_KINDS } from "#handlers/kinds/registry.ts";
import { optionDocs } from "#handlers/options/option-docs.ts";
import { camelCase } from "#handlers/options/tick-options.ts";
import { code, prose, splitDefault, table } from "./markdown.ts";
import { parameters } from "./nodes.ts";

export function handlerTable(name: string): string | undefined {
  const handler = HANDLER_KINDS.find(({ kind }) => kind === name);
  if (handler === undefined) return undefined;
  const { doc, tick } = handler;
  const section = SECTIONS.find((one) => one.name === name);
  const link = `[${code(section?.list === undefined ? `[${name}]` : `[[${name}]]`)}](configuration.md#${name})`;
  const configured = section === undefined ? "" : ` Configure the connection in ${link}.`;
  const options = optionDocs(handler);
  const rows = options.map((option) => {
    const { text, initial } = splitDefault(option.doc);
    const shown = initial === "" ? "–" : prose(initial);
    return [code(option.name), TYPES[option.takes] ?? option.takes, shown, prose(text)];
  });
  const names = options.map((option) => option.name);
  return [
    `${prose(doc)}${configured}`,
    ...(rows.length === 0 ? [] : [table(["Option", "Type", "Default", "Description"], rows)]),
    ...(tick === undefined ? [] : [`TICKscript: ${inScripts(tick.property, names)}`]),
  ].join("\n\n");
}

/** The API's names for option types are released, so the manual translates them. */
const TYPES: Readonly<Record<string, string>> = {
  text: "string",
  "true or false": "boolean",
  "whole number": "integer",
  "list of texts": "list of strings",
  "map of texts": "map of strings",
  value: "see description",
};

/** Lists the handler kinds, each with a link to its section. */
export function handlerIndex(): string {
  const links = (reachesPeople: boolean): string =>
    HANDLER_KINDS.filter((one) => (one.reachesPeople === true) === reachesPeople)
      .map(({ kind }) => `[${kind}](#${kind})`)
      .join(", ");
  return [
    `Services that reach people, also through [routes](alertmanager.md#any-service): ${links(true)}`,
    `Other kinds: ${links(false)}`,
  ].join("\n\n");
}

type Property = NonNullable<(typeof HANDLER_KINDS)[number]["tick"]>["property"];

/**
 * The TICKscript property that adds the handler, and the properties whose names differ from their
 * options.
 */
function inScripts(property: Property, options: readonly string[]): string {
  const known = new Set(options.map(camelCase));
  const others = (property.opens?.properties ?? []).filter(({ name }) => !known.has(name));
  return [property, ...others].map((one) => code(`.${one.name}${parameters(one)}`)).join(", ");
}
