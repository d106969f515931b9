/**
 * Finds where a query counts rows. A group without rows has no count of 0, so the result of an empty
 * period does not show that a condition such as `"n" < 10` is about rows that are missing.
 */

import { plainOf } from "#domain/languages/log-queries.ts";

export interface RowCounts {
  /** The fields that are 0 without rows. */
  readonly fields: readonly string[];
  /** True if the query itself selects the groups that have too few rows. */
  readonly selectsFew: boolean;
}

/** Allows two levels of nested parentheses. */
const ARGUMENTS = String.raw`\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)`;
const SQL_COUNT = String.raw`(?:count|countIf|sum|sumIf|uniq\w*)\s*${ARGUMENTS}(?:\s*filter\s*${ARGUMENTS})?(?:\s*::\s*\w+)?`;
const SQL_COLUMN = new RegExp(
  String.raw`(?:\bselect\s|,)\s*(?<call>${SQL_COUNT})\s*(?:(?:as\s+)?["\x60]?(?!from\b)(?<name>\w+)["\x60]?\s*)?(?=,|from\b)`,
  "gi",
);
const BELOW = String.raw`\s*<(?!>)`;

export function sqlRowCounts(text: string): RowCounts {
  // PostgreSQL names a column after its function, and the other databases after its expression.
  const fields = [...text.matchAll(SQL_COLUMN)].flatMap(([, call = "", name]) =>
    name === undefined
      ? [call, call.replace(/\W.*/s, "").toLowerCase()]
      : [name, name.toLowerCase()],
  );
  const counts = [SQL_COUNT, ...fields.filter((field) => /^\w+$/.test(field))].join("|");
  const [, having = ""] = text.split(/\bhaving\b/i);
  const isOnlyFew = new RegExp(String.raw`^\s*(?:${counts})${BELOW}`, "i").test(having);
  return { fields, selectsFew: isOnlyFew && !/\bor\b/i.test(having) };
}

const LOGQL_COUNT = /\b(?:count_over_time|bytes_over_time|bytes_rate|rate)\s*\(/;
const LOGSQL_COUNT = /\bcount\w*\s*\([^()]*\)\s*(?:as\s+)?(\w+)/gi;

export function logRowCounts(text: string): RowCounts {
  const query = plainOf(text).trim();
  const names = [...query.matchAll(LOGSQL_COUNT)].map(([, name]) => name);
  const isBelow = (name: unknown): boolean => new RegExp(String.raw`\b${name}\s*:\s*<`).test(query);
  // A ratio or an unwrapped value can be low because of the lines that there are.
  const isCount = (LOGQL_COUNT.test(query) || names.length > 0) && !/\/|\bunwrap\b/.test(query);
  const hasVanished = /\boffset\b.*\bunless\b/s.test(query);
  const selectsFew = hasVanished || names.some(isBelow) || /<=?\s*[\d.]+[\s)]*$/.test(query);
  return { fields: isCount ? ["value"] : [], selectsFew: isCount && selectsFew };
}
