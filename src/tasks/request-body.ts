/** Validates definitions from files against the schemas of the API. */

import type { Static, TSchema } from "@sinclair/typebox";
import { type TypeCheck, TypeCompiler } from "@sinclair/typebox/compiler";
import { withSchemaNames } from "#lib/case-insensitive.ts";
import { schemaError } from "#lib/formats/schema-error.ts";
import { invalid } from "./task-error.ts";

/**
 * Each schema is compiled on first use, because interpreting it is slower than parsing the body.
 */
const checks = new WeakMap<TSchema, TypeCheck<TSchema>>();

function isOf<T extends TSchema>(schema: T, input: unknown): input is Static<T> {
  const check = checks.get(schema) ?? TypeCompiler.Compile<TSchema>(schema);
  checks.set(schema, check);
  return check.Check(input);
}

/**
 * Returns the validated input. Throws an `invalid` `TaskError` that starts with `invalid JSON` and
 * names the property.
 */
export function checked<T extends TSchema>(schema: T, input: unknown): Static<T> {
  const named = withSchemaNames(schema, input);
  if (!isOf(schema, named)) throw invalid(`invalid JSON: ${schemaError(schema, named)}`);
  return named;
}
