/**
 * Turns a schema validation failure into a readable message that names the property and its
 * expected type.
 */

import type { TSchema } from "@sinclair/typebox";
import { Value, type ValueError } from "@sinclair/typebox/value";

/**
 * Returns a message such as `dbrps/0/db is missing`. It never includes values, which may be
 * secrets.
 */
export function schemaError(schema: TSchema, input: unknown): string {
  const errors = [...Value.Errors(schema, input)].flatMap(withInner);
  // Report the deepest error, which is more specific than that of an enclosing union.
  const [first, ...others] = errors;
  if (first === undefined) return "the body has the wrong type";
  const deepest = others.reduce(
    (best, error) => (depthOf(error) > depthOf(best) ? error : best),
    first,
  );
  const location = deepest.path === "" ? "the body" : deepest.path.slice(1);
  if (deepest.value === undefined) return `${location} is missing`;
  return `${location} must be ${named(deepest.schema)}`;
}

const depthOf = ({ path }: ValueError): number => path.split("/").length;

function withInner(error: ValueError): readonly ValueError[] {
  return [error, ...error.errors.flatMap((inner) => [...inner].flatMap(withInner))];
}

const TYPES: Readonly<Record<string, string>> = {
  string: "a text",
  number: "a number",
  integer: "a whole number",
  boolean: "true or false",
  array: "a list",
  null: "null",
};

function named(schema: TSchema): string {
  const choices: readonly TSchema[] = schema["anyOf"] ?? [];
  const suggestion = choices.filter(
    (choice) => choice["type"] !== "null" && choice["const"] !== "",
  );
  if (suggestion.length > 0) return [...new Set(suggestion.map(named))].join(" or ");
  if (schema["const"] !== undefined) return JSON.stringify(schema["const"]);
  if (schema["type"] !== "object") return TYPES[schema["type"]] ?? "of another type";
  const required: readonly string[] = schema["required"] ?? [];
  return required.length === 0 ? "an object" : `an object with ${required.join(" and ")}`;
}
