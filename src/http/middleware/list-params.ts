/**
 * The query parameters that all lists share: pattern, fields, offset and limit.
 *
 * Error messages match those of Go's number parser, as in upstream.
 */

import type { Page } from "#tasks/task-store.ts";
import { badRequest } from "../errors.ts";

export const LIST_QUERY = {
  pattern: "Glob pattern for IDs. Default: all.",
  fields: "The properties to return. Repeatable. Default: all.",
  offset: "Number of items to skip. Default: 0.",
  limit: "Maximum number of items, or -1 for all. Default: 100.",
} as const;

const LIMIT_DEFAULT = 100;

export interface ListParams extends Page {
  /** Empty means all. */
  readonly fields: readonly string[];
}

/** Throws 400 for an offset or limit that is not an integer. */
export function readListParams(query: URLSearchParams): ListParams {
  return {
    pattern: query.get("pattern") ?? "",
    fields: query.getAll("fields").filter((field) => field !== ""),
    offset: integer(query, "offset", 0),
    limit: integer(query, "limit", LIMIT_DEFAULT),
  };
}

function integer(query: URLSearchParams, name: string, fallback: number): number {
  const text = query.get(name) ?? "";
  if (text === "") return fallback;
  const value = Number(text);
  if (/^[+-]?\d+$/.test(text) && Number.isSafeInteger(value)) return value;
  const why = /^[+-]?\d+$/.test(text) ? "value out of range" : "invalid syntax";
  throw badRequest(
    `invalid ${name} parameter "${text}" must be an integer: strconv.ParseInt: parsing ${JSON.stringify(text)}: ${why}`,
  );
}

/**
 * Reads an enumerated parameter, whose default is the first choice. Throws 400 for any other value.
 */
export function choice<T extends string>(
  query: URLSearchParams,
  name: string,
  choices: readonly [T, ...T[]],
): T {
  const text = query.get(name) ?? "";
  const found = text === "" ? choices[0] : choices.find((word) => word === text);
  if (found === undefined) throw badRequest(`invalid ${name} parameter "${text}"`);
  return found;
}

/**
 * Projects each row onto the requested fields plus `always`, with sorted keys. Throws 400 for an
 * unknown field, but only if there is a row.
 */
export function listItems<T>(
  rows: readonly T[],
  params: ListParams,
  spec: {
    readonly fields: Readonly<Record<string, (row: T) => unknown>>;
    readonly always: readonly string[];
    /** Included only if `fields` names them. */
    readonly onRequest?: readonly string[];
  },
): Record<string, unknown>[] {
  const all = Object.keys(spec.fields).filter((field) => !spec.onRequest?.includes(field));
  const wanted =
    params.fields.length === 0 ? all : [...new Set([...spec.always, ...params.fields])];
  wanted.sort();
  return rows.map((row) => {
    const item: Record<string, unknown> = {};
    for (const field of wanted) {
      const read = Object.hasOwn(spec.fields, field) ? spec.fields[field] : undefined;
      if (read === undefined) throw badRequest(`unsupported field "${field}"`);
      item[field] = read(row);
    }
    return item;
  });
}
