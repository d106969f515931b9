/** Reading the JSON of requests about tasks, templates, recordings and replays by their schemas. */

import { type Static, type TSchema, Type } from "@sinclair/typebox";
import { type TypeCheck, TypeCompiler } from "@sinclair/typebox/compiler";
import { withSchemaNames } from "#lib/case-insensitive.ts";
import { schemaError } from "#lib/formats/schema-error.ts";
import { invalid } from "./task-error.ts";

/** A member that may be absent or null. */
export const maybe = <T extends TSchema>(schema: T) =>
  Type.Optional(Type.Union([schema, Type.Null()]));

/** Compiled with the first body: thousands may follow it, and walking a schema for each takes longer than parsing it. */
const checks = new WeakMap<TSchema, TypeCheck<TSchema>>();

function isOf<T extends TSchema>(schema: T, input: unknown): input is Static<T> {
  const check = checks.get(schema) ?? TypeCompiler.Compile<TSchema>(schema);
  checks.set(schema, check);
  return check.Check(input);
}

/** The input by its schema. Throws an `invalid` `TaskError`: `invalid JSON`, and which member is wrong. */
export function checked<T extends TSchema>(schema: T, input: unknown): Static<T> {
  const named = withSchemaNames(schema, input);
  if (!isOf(schema, named)) throw invalid(`invalid JSON: ${schemaError(schema, named)}`);
  return named;
}
