/** Describes the options of a handler kind, for the manual and the web UI. */

import type { TSchema } from "@sinclair/typebox";
import type { HandlerKind } from "#alert/handler.ts";

export interface OptionDoc {
  readonly name: string;
  /** The option's type as the API names it, such as "text", "duration" or "list of texts". */
  readonly takes: string;
  readonly doc: string;
}

const TYPES: Readonly<Record<string, string>> = {
  string: "text",
  bool: "true or false",
  int: "whole number",
  "time.Duration": "duration",
  "[]string": "list of texts",
  map: "map",
  stringMap: "map of texts",
  list: "list",
  any: "value",
};

export function optionDocs({ options }: Pick<HandlerKind, "options">): readonly OptionDoc[] {
  const schemas: Readonly<Record<string, TSchema>> = options["properties"] ?? {};
  return Object.entries(schemas).map(([name, schema]) => ({
    name,
    takes: TYPES[String(schema["goType"])] ?? "",
    doc: schema.description ?? "",
  }));
}
