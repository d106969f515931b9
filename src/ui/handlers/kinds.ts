/** The kinds of handlers, and the options of each. */

import { get } from "../api/api.ts";
import { load as loadConfig } from "../config/section.ts";

export interface Option {
  readonly name: string;
  /** `text`, `duration`, `list of texts` and others. */
  readonly takes: string;
  readonly doc: string;
}

const TYPE_LABELS: Readonly<Record<string, string>> = {
  text: "string",
  "true or false": "boolean",
  "whole number": "integer",
  "list of texts": "list of strings",
  "map of texts": "map of strings",
};

export const typeLabel = (takes: string): string => TYPE_LABELS[takes] ?? takes;

export interface Kind {
  readonly name: string;
  readonly doc: string;
  readonly options: readonly Option[];
  /** Its section in the configuration is switched off: alerts wait until it is on. */
  readonly isOff: boolean;
}

export async function loadKinds(): Promise<readonly Kind[]> {
  const [{ kinds }, sections] = await Promise.all([
    get<{ readonly kinds: readonly Omit<Kind, "isOff">[] }>("/alerts/kinds"),
    // People who may not see the configuration may define handlers nevertheless.
    loadConfig().catch(() => []),
  ]);
  const isOff = (name: string): boolean => {
    const own = sections.filter(({ section }) => section === name);
    return own.length > 0 && !own.some(({ isOn }) => isOn);
  };
  return kinds.map((kind) => ({ ...kind, isOff: isOff(kind.name) }));
}

/** The typed text, as the handler takes it; nothing where nothing stands. Throws `SyntaxError`. */
export function readOption(takes: string, typed: string): unknown {
  const text = typed.trim();
  if (text === "") return undefined;
  if (takes === "list of texts" && !text.startsWith("["))
    return text.split(",").map((one) => one.trim());
  const isText = takes === "text" || takes === "duration" || takes === "value";
  return isText ? typed : JSON.parse(text);
}

/** A value as somebody could have typed it. */
export function optionText(value: unknown): string {
  if (typeof value === "string") return value;
  const isPlain = (one: unknown): boolean =>
    typeof one === "string" && one !== "" && !/^\[|,|^\s|\s$/.test(one);
  if (Array.isArray(value) && value.length > 0 && value.every(isPlain)) return value.join(", ");
  return value === undefined || value === null ? "" : JSON.stringify(value);
}
