/**
 * Masks the keys of receivers in scripts and options, for users who may only read.
 *
 * Keys are found in addresses, in headers, and behind names that say so (`.token('k')`, `var apiKey = 'k'`, `--token=k`), also in
 * code that is commented out. A key that a program gets without such a name looks like any other word, and stays readable.
 */

import { type Principal, seesKeys } from "#auth/permissions.ts";
import { isKeyName, MASK, maskedAddress, maskedValue } from "#lib/http/redact-url.ts";

/** Templates may hold blanks. Its bounds keep long words from being read again and again. */
const ADDRESS = /\b[a-z][a-z0-9+.-]{0,20}:\/\/(?:\{\{.*?\}\}|[^\s'"\\])*/gi;

const TEXT = String.raw`'''[\s\S]*?'''|'(?:\\[\s\S]|[^'\\])*'`;
/** `.token('k')`, `var token = 'k'`. */
const NAMED = new RegExp(String.raw`\b(\w{1,64})(\s*[(=]\s*)(?:${TEXT})`, "g");
/** `.header('Authorization', 'k')`, `'--token', 'k'`. */
const BEHIND_NAME = new RegExp(String.raw`(?<='([^'\n]{1,64})'\s{0,9},\s{0,9})(?:${TEXT})`, "g");
/** `--token=k`. */
const IN_TEXT = /([\w-]{1,64})=(?![='"\s])[^\s'",;&)]+/g;

/** Of a script, or of a text that quotes one. */
export function scriptFor(user: Principal, script: string): string {
  if (seesKeys(user)) return script;
  return script
    .replace(ADDRESS, maskedAddress)
    .replace(BEHIND_NAME, (text, name: string) => (isKeyName(name) ? `'${MASK}'` : text))
    .replace(NAMED, (text, name: string, between: string) =>
      isKeyName(name) ? `${name}${between}'${MASK}'` : text,
    )
    .replace(IN_TEXT, (text, name: string) => (isKeyName(name) ? `${name}=${MASK}` : text));
}

export function optionsFor(user: Principal, options: unknown): unknown {
  return seesKeys(user) ? options : maskedValue(options);
}

/** Of variables as tasks have them: a type and a value each, behind a name that says what it is. */
export function varsFor(
  user: Principal,
  vars: Readonly<Record<string, unknown>>,
): Readonly<Record<string, unknown>> {
  if (seesKeys(user)) return vars;
  return Object.fromEntries(
    Object.entries(vars).map(([name, variable]) => {
      const value: unknown = Reflect.get(Object(variable), "value");
      if (typeof value !== "string" || value === "") return [name, variable];
      return [
        name,
        { ...Object(variable), value: isKeyName(name) ? MASK : scriptFor(user, value) },
      ];
    }),
  );
}
