/** Validates definitions key by key. An error names the key and shows the correct form. */

import { nearestName } from "../did-you-mean.ts";
import { encodeJson } from "../formats/json.ts";
import { isRecord } from "../is-record.ts";

/** The message names the key and shows the correct form. */
export class ValidationError extends Error {
  override name = "ValidationError";
}

export type Read<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly error: string };

/** Runs `read` and converts a validation error to a result. */
export function validating<T>(read: () => T): Read<T> {
  try {
    return { ok: true, value: read() };
  } catch (error) {
    if (error instanceof ValidationError) return { ok: false, error: error.message };
    throw error;
  }
}

export type RawObject = Readonly<Record<string, unknown>>;

/**
 * Validates an object and rejects keys that are not `known`. `place` is the path prefix for error
 * messages.
 */
export function readMap(
  given: unknown,
  known: readonly string[],
  { place, right }: { readonly place: string; readonly right: string },
): RawObject {
  if (!isRecord(given)) {
    throw new ValidationError(
      `${place === "" ? "" : `${place}: `}${quoteValue(given)} is no map; ${right}`,
    );
  }
  const values: RawObject = { ...given };
  const wrong = Object.keys(values).find((key) => !known.includes(key));
  if (wrong === undefined) return values;
  const suggestion = nearestName(wrong, known);
  const hint = suggestion === undefined ? `there are ${known.join(", ")}` : `write ${suggestion}`;
  throw new ValidationError(
    `${place === "" ? "" : `${place}.`}${wrong}: there is no such key; ${hint}`,
  );
}

/**
 * IDs appear in URLs, file names and commands, so they are limited to letters, digits, `-`, `.` and
 * `_`.
 */
const ID = /^[-._\p{L}\p{N}]{1,100}$/u;

export function readId(key: string, given: unknown, example: string): string {
  if (typeof given === "string" && ID.test(given) && !/^\.+$/.test(given)) return given;
  const why = given == null ? "is missing" : `${quoteValue(given)} is no ID`;
  const right = `write ${key}: ${example}, of letters, digits, "-", "." and "_", at most 100`;
  throw new ValidationError(`${key}: ${why}; ${right}`);
}

export function readList(
  key: string,
  given: unknown,
  { max, right }: { readonly max: number; readonly right: string },
): readonly unknown[] {
  if (!Array.isArray(given)) {
    const why = given == null ? "is missing" : `${quoteValue(given)} is no list`;
    throw new ValidationError(`${key}: ${why}; ${right}`);
  }
  if (given.length <= max) return given;
  throw new ValidationError(`${key}: ${given.length} are too many; at most ${max}`);
}

export function quoteValue(value: unknown): string {
  const text = encodeJson(value);
  return text.length > 100 ? `${text.slice(0, 100)}…` : text;
}

/** Returns the value if it is a string, and otherwise an empty string. */
export function textOf(given: unknown): string {
  return typeof given === "string" ? given : "";
}
