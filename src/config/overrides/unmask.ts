/**
 * Replaces masks by the secrets that they hide, because clients write values back as the API showed them.
 *
 * A mask in a text that was changed around it is refused: storing it would silently cost the alerts that go there.
 */

import { MASK, redactUrl } from "#lib/http/redact-url.ts";
import { isTable } from "../decode.ts";
import { ActionError } from "./override-action.ts";

/** The options with secrets in place of masks. `known`: values of an option that the client may have been shown. */
export function unmaskedOptions(
  options: Readonly<Record<string, unknown>>,
  known: (option: string) => readonly unknown[],
): Readonly<Record<string, unknown>> {
  return Object.fromEntries(
    Object.entries(options).map(([name, value]) => [name, unmasked(name, value, known(name))]),
  );
}

function unmasked(option: string, value: unknown, known: readonly unknown[]): unknown {
  if (typeof value === "string") return unmaskedText(option, value, known.flatMap(textsOf));
  if (Array.isArray(value)) return value.map((item: unknown) => unmasked(option, item, known));
  if (!isTable(value)) return value;
  const entries = Object.entries(value).map(([name, item]) => {
    const before = known.flatMap((table) => (isTable(table) ? textsOf(table[name]) : []));
    const place = `${option}.${name}`;
    // Secret headers are masked whole.
    if (item !== MASK) return [name, unmasked(place, item, before)];
    if (before[0] === undefined) throw standsForNothing(place);
    return [name, before[0]];
  });
  return Object.fromEntries(entries);
}

function textsOf(value: unknown): readonly string[] {
  if (typeof value === "string") return [value];
  return Array.isArray(value) ? value.flatMap(textsOf) : [];
}

function unmaskedText(option: string, text: string, known: readonly string[]): string {
  if (!text.includes(MASK)) return text;
  const found = known.find((one) => redactUrl(one) === text);
  if (found !== undefined) return found;
  if (!hidesKey(text)) return text;
  throw standsForNothing(option);
}

function standsForNothing(option: string): ActionError {
  return new ActionError(`${option} holds ${MASK} in place of a secret: write the whole value`);
}

const ANY_KEY = "0123456789abcdef0123456789abcdef";

/** Does the mask stand where a key would be masked? The word may mean itself. */
function hidesKey(text: string): boolean {
  return redactUrl(text.replaceAll(MASK, ANY_KEY)) === text;
}
