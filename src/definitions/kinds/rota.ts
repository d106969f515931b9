/** Rotas as files. */

import { ambiguousHoursWarning } from "#lib/input/weekly-hours.ts";
import { isRecord } from "#lib/is-record.ts";
import { parseTime } from "#lib/time.ts";
import type { Definition } from "../definition.ts";
import { type JsonRecord, text } from "../json.ts";
import { decodeNamedFile, type KindDescriptor } from "../kind.ts";
import { actualOncallOf, oncallOf } from "../oncall.ts";

export const rota: KindDescriptor = {
  folder: { name: "rotas", decode: decodeNamedFile },
  listing: { endpoint: "GET /rotas", property: "rotas", query: { export: true } },
  apiPath: (id) => `/rotas/${id}`,
  actual: (row) => actualOncallOf("rota", row),
  desired(body, nowMs) {
    const file = oncallOf("rota", body);
    return { key: file.key, complete: (actual) => rotaOf(file, actual, nowMs) };
  },
  dependency: (body) => text(body, "rest"),
  warning: ({ hours }) => ambiguousHoursWarning(hours),
  forExport: ({ kept: _, ...actual }) => ({ ...actual, body: { ...actual.body, swaps: [] } }),
};

/**
 * Compares a rota's file with the server's rota. A file without `start` accepts any rotation, and
 * its swaps only add to those of the server, because people make swaps without editing files.
 * With `prune-swaps`, they replace those that came from a file.
 */
function rotaOf(file: Definition, actual: Definition | undefined, nowMs: number): Definition {
  const { "prune-swaps": prunes, ...settings } = file.body;
  const { swaps = [], start = actual?.body["start"] } = settings;
  if (actual === undefined || !Array.isArray(swaps)) return file;
  const known = Array.isArray(actual.body["swaps"]) ? actual.body["swaps"] : [];
  const keyOf = (swap: unknown): string | undefined => {
    const { who, from, until } = isRecord(swap) ? swap : ({} as JsonRecord);
    const [begins, ends] = [from, until].map((time) => parseTime(String(time))?.ms ?? Number.NaN);
    if (Number(ends) <= nowMs) return undefined;
    return `${String(who)} ${Math.max(nowMs, Number(begins))} ${ends}`;
  };
  const keys = new Set([undefined, ...[...known, ...(actual.kept ?? [])].map(keyOf)]);
  const listed = new Set(swaps.map(keyOf));
  const fromFile = (actual.kept ?? []).filter((swap) => isRecord(swap) && swap["isFromFile"]);
  const pruned = new Set(prunes === true ? fromFile.map(keyOf) : []).difference(listed);
  const remaining = known.filter((swap) => !pruned.has(keyOf(swap)));
  const all = [...remaining, ...swaps.filter((swap) => !keys.has(keyOf(swap)))];
  return { ...oncallOf("rota", { ...settings, start, swaps: all }), body: file.body };
}
