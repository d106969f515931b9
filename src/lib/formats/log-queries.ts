/** Tells the query languages of log stores from PromQL. All three return the same kind of result. */

export const LOG_STORES = ["loki", "victorialogs"] as const;
export type LogStore = (typeof LOG_STORES)[number];

export function isLogStore(name: string): name is LogStore {
  return LOG_STORES.some((store) => store === name);
}

const STRING_OR_COMMENT = /"(?:[^"\\]|\\[\s\S])*"?|'(?:[^'\\]|\\[\s\S])*'?|`[^`]*`?|#.*/g;
/** A pipeline or a line filter after a stream selector, or a function that only LogQL has. */
const LOGQL = /\}\s*(?:\||![=~>]\s*(?:""|ip\())|\bbytes_(?:rate|over_time)\s*\(/;
const LOGSQL = /\|\s*stats\b/;

/** Returns `undefined` for PromQL. Some LogQL, such as `rate({app="a"}[5m])`, is also PromQL. */
export function logStoreOf(query: string): LogStore | undefined {
  const plain = plainOf(query);
  if (LOGSQL.test(plain)) return "victorialogs";
  return LOGQL.test(plain) ? "loki" : undefined;
}

function plainOf(query: string): string {
  return query.replace(STRING_OR_COMMENT, (text) => (text.startsWith("#") ? "" : '""'));
}

/** Selectors, ranges, label lists, function names, keywords and numbers. */
const NOT_A_METRIC =
  /\{[^}]*\}|\[[^\]]*\]|\b(?:by|without|on|ignoring|group_left|group_right)\s*\([^)]*\)|(?<![\w:])(?:\w+(?=\s*(?:\(|by\b|without\b))|(?:and|or|unless|bool|offset|group_left|group_right)\b|[\d.][\w.]*)/gi;

/** The types of `[[prometheus]]` entries that may understand a query, the likeliest first. */
export function languagesOf(query: string): readonly ("prometheus" | LogStore)[] {
  const store = logStoreOf(query);
  if (store !== undefined) return [store];
  const plain = plainOf(query);
  // LogsQL may omit the word `stats`, and LogQL may have its pipeline after the range.
  if (plain.includes("|")) return /\{.*\[/s.test(plain) ? LOG_STORES : ["victorialogs"];
  if (/\]\s*![=~]\s*""/.test(plain)) return ["loki"];
  const hasMetric = /[a-z_:]/i.test(plain.replace(NOT_A_METRIC, " ")) || plain.includes("__name__");
  return hasMetric || /\}(?![\s)]*\[)/.test(plain) ? ["prometheus"] : ["prometheus", "loki"];
}

/** True if a LogsQL query limits its own time range. */
export function hasTimeFilter(query: string): boolean {
  return /(?<![\w.])_time\s*:/.test(query.replace(STRING_OR_COMMENT, '""'));
}
