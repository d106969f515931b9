/** The answer of a receiver, and functions that read members of it, whatever its shape. */

import { parseJson } from "#lib/formats/json.ts";

export interface Said {
  /** The address that was asked. */
  readonly url: string;
  readonly status: number;
  /** The beginning of the body. */
  readonly body: string;
  /** The body as JSON; `undefined` when it is none. */
  readonly value: unknown;
}

export function saidBy(status: number, body: string, url: string): Said {
  return { url, status, body, value: jsonOf(body) };
}

function jsonOf(body: string): unknown {
  // Most answers are a word or a page, and refusing those by an exception costs more than looking.
  if (!/^\s*[{[]/.test(body)) return undefined;
  const parsed = parseJson(body);
  return parsed.ok ? parsed.value : undefined;
}

/** The member at the end of these keys; `undefined` when there is none. */
export function valueAt(value: unknown, ...keys: readonly string[]): unknown {
  let found = value;
  for (const key of keys) {
    if (typeof found !== "object" || found === null || !Object.hasOwn(found, key)) return undefined;
    found = Reflect.get(found, key);
  }
  return found;
}

/** A text member; empty when there is none. */
export function textAt(value: unknown, ...keys: readonly string[]): string {
  const found = valueAt(value, ...keys);
  return typeof found === "string" ? found : "";
}

/** A number of seconds as milliseconds; `undefined` when there is none. */
export function secondsAt(value: unknown, ...keys: readonly string[]): number | undefined {
  const found = valueAt(value, ...keys);
  return typeof found === "number" && found >= 0 ? Math.ceil(found * 1000) : undefined;
}
