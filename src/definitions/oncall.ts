/** People and rotas as files. */

import { readOncall } from "#lib/formats/definition-file.ts";
import { type Definition, sortedDeep } from "./definition.ts";
import { storedHours } from "./hours.ts";
import type { JsonRecord } from "./json.ts";
import { record } from "./json.ts";
import { settingsText } from "./settings-text.ts";

/** Accepts the API's JSON, or a file with the same properties. Default values are omitted. */
export function oncallOf(kind: "person" | "rota", given: JsonRecord): Definition {
  const id = String(given["id"] ?? "");
  const nonDefault = Object.fromEntries(
    Object.entries(given).filter(([key, value]) => !isDefault(key, value, id)),
  );
  const body = {
    ...nonDefault,
    id,
    ...("hours" in nonDefault ? { hours: storedHours(nonDefault["hours"]) } : {}),
    ...(Array.isArray(nonDefault["ways"]) ? { ways: contactMethodsOf(nonDefault["ways"]) } : {}),
  };
  const order = (key: string): number =>
    KEY_ORDER.indexOf(key) + (KEY_ORDER.includes(key) ? 0 : KEY_ORDER.length + 1);
  const sorted = Object.entries(body).toSorted(([a], [b]) => order(a) - order(b));
  const text = settingsText(Object.fromEntries(sorted), readOncall);
  return { kind, key: id, name: id, body, texts: { ".yaml": text } };
}

const KEY_ORDER = ["id", "name", "zone", "people", "turn", "hours", "rest", "ways", "away"];

function isDefault(key: string, value: unknown, id: string): boolean {
  if (value === null || value === undefined) return true;
  const isEmpty = Array.isArray(value) && value.length === 0;
  return (key === "name" && value === id) || (isEmpty && (key === "ways" || key === "away"));
}

function contactMethodsOf(methods: readonly unknown[]): readonly unknown[] {
  return methods.map((method) => {
    if (typeof method !== "object" || method === null) return method;
    const { options, ...plain } = record(method);
    return { ...plain, ...(options == null ? {} : { options: sortedDeep(options) }) };
  });
}

/** Sorts each off-hours rota (`rest`) before the rotas that refer to it. */
export function inDependencyOrder<T extends { readonly key: string; readonly body: JsonRecord }>(
  rotas: readonly T[],
): readonly T[] {
  const byId = new Map(rotas.map((rota) => [rota.key, rota]));
  const ordered = new Set<T>();
  const add = (rota: T | undefined, path: readonly T[]): void => {
    // Stop at a cycle, which the server rejects.
    if (rota === undefined || path.includes(rota)) return;
    add(byId.get(String(rota.body["rest"] ?? "")), [...path, rota]);
    ordered.add(rota);
  };
  for (const rota of rotas) add(rota, []);
  return [...ordered];
}
