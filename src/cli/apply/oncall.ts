/** People and rotas as files. */

import { readOncall } from "#lib/formats/definition-file.ts";
import { type JsonRecord, record } from "../api-client/api.ts";
import { type Definition, sortedDeep } from "./definition.ts";
import { storedHours } from "./hours.ts";
import { settingsText } from "./settings-text.ts";

/** Reads the API's JSON, or a file that has the same members. Members that only repeat a default are left out. */
export function oncallOf(kind: "person" | "rota", given: JsonRecord): Definition {
  const id = String(given["id"] ?? "");
  const said = Object.fromEntries(
    Object.entries(given).filter(([key, value]) => !isPlain(key, value, id)),
  );
  const body = {
    ...said,
    id,
    ...("hours" in said ? { hours: storedHours(said["hours"]) } : {}),
    ...(Array.isArray(said["ways"]) ? { ways: waysOf(said["ways"]) } : {}),
  };
  const order = (key: string): number =>
    KEYS.indexOf(key) + (KEYS.includes(key) ? 0 : KEYS.length + 1);
  const sorted = Object.entries(body).toSorted(([a], [b]) => order(a) - order(b));
  const text = settingsText(Object.fromEntries(sorted), readOncall);
  return { kind, key: id, name: id, body, texts: { ".yaml": text } };
}

/** Of a file, in this order. */
const KEYS = ["id", "name", "zone", "people", "turn", "hours", "rest", "ways", "away"];

function isPlain(key: string, value: unknown, id: string): boolean {
  if (value === null || value === undefined) return true;
  const isEmpty = Array.isArray(value) && value.length === 0;
  return (key === "name" && value === id) || (isEmpty && (key === "ways" || key === "away"));
}

function waysOf(ways: readonly unknown[]): readonly unknown[] {
  return ways.map((way) => {
    if (typeof way !== "object" || way === null) return way;
    const { options, ...plain } = record(way);
    return { ...plain, ...(options == null ? {} : { options: sortedDeep(options) }) };
  });
}

/** Rotas that others leave their other hours to come before those. */
export function inOrderOfNeed<T extends { readonly key: string; readonly body: JsonRecord }>(
  rotas: readonly T[],
): readonly T[] {
  const byId = new Map(rotas.map((rota) => [rota.key, rota]));
  const ordered = new Set<T>();
  const add = (rota: T | undefined, path: readonly T[]): void => {
    // The server refuses circles.
    if (rota === undefined || path.includes(rota)) return;
    add(byId.get(String(rota.body["rest"] ?? "")), [...path, rota]);
    ordered.add(rota);
  };
  for (const rota of rotas) add(rota, []);
  return [...ordered];
}
