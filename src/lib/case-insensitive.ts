/**
 * Names in any case: keys of the configuration, of definition files and of JSON bodies.
 *
 * The original finds them by their letters, whatever their case, so `"ID"` from a PowerShell script and `Enabled =` in
 * an old configuration have always worked. Tried on the original.
 */

import type { TSchema } from "@sinclair/typebox";

/** The known name that is meant, or undefined; an exact one wins. */
export function knownName(name: string, known: readonly string[]): string | undefined {
  if (known.includes(name)) return name;
  const plain = name.toLowerCase();
  return known.find((each) => each.toLowerCase() === plain);
}

/** The record with known names in their own spelling and strange ones as they are. */
export function withKnownNames(
  record: Readonly<Record<string, unknown>>,
  known: readonly string[],
): Record<string, unknown> {
  const members = Object.entries(record);
  return Object.fromEntries(
    members.map(([name, value]) => [knownName(name, known) ?? name, value]),
  );
}

/** A JSON value with the names of a schema in the schema's spelling, at every depth. */
export function withSchemaNames(schema: TSchema, value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  const choices: readonly TSchema[] = schema["anyOf"] ?? [];
  const type = Array.isArray(value) ? "array" : "object";
  const { items, properties } = choices.find((choice) => choice["type"] === type) ?? schema;
  if (Array.isArray(value))
    return items === undefined ? value : value.map((item) => withSchemaNames(items, item));
  if (properties === undefined) return value;
  const named = withKnownNames({ ...value }, Object.keys(properties));
  const entries = Object.entries(named).map(([name, member]) => {
    const inner = Object.hasOwn(properties, name) ? properties[name] : undefined;
    return [name, inner === undefined ? member : withSchemaNames(inner, member)];
  });
  return Object.fromEntries(entries);
}
