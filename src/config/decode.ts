/**
 * Parsed TOML (or JSON) into values, field by field.
 *
 * Everything is checked: unknown keys, wrong types, bad durations, numbers out of range. A mistake is a `FieldError`
 * with its path and what was expected instead; the first one ends the reading, unless somebody collects them.
 */

import type { TSchema } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import { knownName } from "#lib/case-insensitive.ts";
import { intendedName, suggest } from "#lib/did-you-mean.ts";
import { parseGoDuration } from "#lib/duration.ts";
import { type DurationNs, fromBigInt, INT64_MAX, INT64_MIN } from "#lib/int64.ts";
import { isRecord } from "#lib/is-record.ts";
import { type ConfigPath, FieldError } from "./config-error.ts";
import type { Field, Fields } from "./field.ts";

/** Values under construction; frozen at the end of loading. */
export type Draft = Record<string, unknown>;

/** Takes a mistake; when it returns, the key is left as it was and the reading goes on. */
export type TakeMistake = (mistake: FieldError) => void;

const refuse: TakeMistake = (mistake) => {
  throw mistake;
};

/** Lays `raw` over a copy of `base`. Mistakes in keys go to `take`, which may throw them, as it does by default. */
export function decodeTable(
  fields: Fields,
  raw: unknown,
  base: unknown,
  path: ConfigPath,
  take: TakeMistake = refuse,
): Draft {
  if (!isTable(raw)) throw new FieldError(path, `expected a table, found ${describe(raw)}`);
  const draft: Draft = { ...(base as Draft) };
  const keys = Object.keys(fields);
  for (const [written, value] of Object.entries(raw)) {
    const key = knownName(written, keys) ?? "";
    const spec = key === "" ? undefined : fields[key];
    const at = [...path, written];
    if (spec === undefined) {
      take(unknownKey(at, written, keys));
      continue;
    }
    try {
      const decoded = decodeField(spec, value, draft[key], at, take);
      draft[key] = isMap(spec) ? { ...(draft[key] as Draft), ...(decoded as Draft) } : decoded;
    } catch (error) {
      if (!(error instanceof FieldError)) throw error;
      take(error);
    }
  }
  return draft;
}

/** Its keys are the user's; those of a file join those of the default, as with fixed keys. */
function isMap({ shape }: Field<unknown>): boolean {
  return shape.kind === "text-map" || shape.kind === "texts-map";
}

/** Decodes one value; `base` is what stands there now: an empty text leaves it, sub-tables are laid over it. */
export function decodeField(
  spec: Field<unknown>,
  raw: unknown,
  base: unknown,
  path: ConfigPath,
  take: TakeMistake = refuse,
): unknown {
  const { shape } = spec;
  // Files that tools write have `timeout = ""` for what nobody set.
  if (raw === "" && base !== undefined && !Value.Check(spec.schema, raw)) return base;
  switch (shape.kind) {
    case "text":
      return checked(spec.schema, shape.numbers ? numberText(raw) : plainNumber(raw), spec, path);
    case "flag":
    case "integer":
    case "float":
    case "texts":
    case "text-map":
    case "texts-map":
      return checked(spec.schema, plainNumber(raw), spec, path);
    case "duration":
      return checked(spec.schema, durationOf(raw, spec, path), spec, path);
    case "table":
      return decodeTable(shape.fields, raw, base, path, take);
    case "table-map":
      return decodeTableMap(shape.fields, raw, { spec, path, take });
  }
}

function decodeTableMap(
  fields: Fields,
  raw: unknown,
  {
    spec,
    path,
    take,
  }: { readonly spec: Field<unknown>; readonly path: ConfigPath; readonly take: TakeMistake },
): Draft {
  if (!isTable(raw)) throw refused(spec, raw, path);
  const zero = Object.entries(fields).map(([key, { zero }]) => [key, zero] as const);
  const base = Object.fromEntries(zero);
  const tables = Object.entries(raw).map(
    ([name, value]) => [name, decodeTable(fields, value, base, [...path, name], take)] as const,
  );
  return Object.fromEntries(tables);
}

function checked(schema: TSchema, value: unknown, spec: Field<unknown>, path: ConfigPath): unknown {
  if (typeof value === "bigint" && spec.shape.kind === "duration") {
    if (value >= 0n || Value.Check(schema, -1)) return value;
  } else if (Value.Check(schema, value)) {
    return isTable(value) ? structuredClone(value) : value;
  }
  throw refused(spec, value, path);
}

function refused(spec: Field<unknown>, found: unknown, path: ConfigPath): FieldError {
  // A secret of the wrong type is still a secret.
  const shown = spec.redacted && typeof found === "string" ? "a string" : describe(found);
  return new FieldError(path, `expected ${spec.expected}, found ${shown}`);
}

function numberText(raw: unknown): unknown {
  return typeof raw === "number" || typeof raw === "bigint" ? String(raw) : raw;
}

/** Floats may be written as integers that only a bigint holds. */
function plainNumber(raw: unknown): unknown {
  return typeof raw === "bigint" ? Number(raw) : raw;
}

function durationOf(raw: unknown, spec: Field<unknown>, path: ConfigPath): DurationNs {
  if (typeof raw === "string") {
    const parsed = parseGoDuration(raw);
    if (parsed !== undefined) return parsed;
  } else if (typeof raw === "bigint" && raw >= INT64_MIN && raw <= INT64_MAX) {
    return fromBigInt(raw);
  } else if (typeof raw === "number" && Number.isSafeInteger(raw)) {
    return raw;
  }
  throw refused(spec, raw, path);
}

export function isTable(value: unknown): value is Readonly<Record<string, unknown>> {
  return isRecord(value) && !(value instanceof Date);
}

const SHOWN_LENGTH_MAX = 60;

/** A found value in an error message: what it is and, when short, the value itself. */
export function describe(value: unknown): string {
  if (typeof value === "string") {
    const shown = value.length > SHOWN_LENGTH_MAX ? `${value.slice(0, SHOWN_LENGTH_MAX)}…` : value;
    return `the string ${JSON.stringify(shown)}`;
  }
  if (typeof value === "number" || typeof value === "bigint") return `the number ${value}`;
  if (typeof value === "boolean") return String(value);
  if (value instanceof Date) return "a date";
  if (!Array.isArray(value)) return "a table";
  return value.length > 0 && value.every(isTable) ? "a list of tables" : "an array";
}

function unknownKey(path: ConfigPath, key: string, known: readonly string[]): FieldError {
  const isUnrelated = known.length > 0 && intendedName(key, known) === undefined;
  const message = `unknown key, ${suggest(key, known)}`;
  return new FieldError(path, message, isUnrelated ? "unrelated-key" : undefined);
}
