/** A handler while somebody fills in its form. */

import { redactValue } from "#lib/http/redact-url.ts";
import type { Definition } from "../components/commands.ts";
import { type Kind, optionText, readOption, typeLabel } from "./kinds.ts";

/** The texts in the fields of its options, by name. */
export type Typed = Readonly<Record<string, string>>;

export function typedOf({ options }: Definition): Typed {
  return Object.fromEntries(
    Object.entries(options ?? {}).map(([name, value]) => [name, optionText(value)]),
  );
}

/** The definition that is sent: options that the kind does not have were those of another. */
export function definitionOf(
  words: Definition,
  kind: Kind | undefined,
  typed: Typed,
): Definition | { readonly problem: string } {
  const options: Record<string, unknown> = {};
  for (const { name, takes } of kind?.options ?? []) {
    try {
      const value = readOption(takes, typed[name] ?? "");
      if (value !== undefined) options[name] = value;
    } catch {
      return { problem: `${name} must be a JSON ${typeLabel(takes)}` };
    }
  }
  const { topic, id, match = "", group, keep } = words;
  const steps = { after: stepOf(words.after), repeat: stepOf(words.repeat) };
  return { topic, id, kind: words.kind, match, options, group, keep, ...steps };
}

/** An empty field says nothing. */
function stepOf(typed: string | undefined): string | undefined {
  const text = typed?.trim() ?? "";
  return text === "" ? undefined : text;
}

/** Options that say where a handler sends to, as people would name it. */
const PLACES = ["channel", "to", "rota", "topic", "url", "path", "prog", "room", "chat-id", "call"];

/** `slack #ops`: whom the handler notifies, and of what. Keys in addresses stay out. */
export function receiverWords({ kind, options, match = "" }: Definition): string {
  const name = PLACES.find((one) => optionText(options?.[one]) !== "");
  const place = name === undefined ? "" : ` ${optionText(redactValue(options?.[name]))}`;
  return `${kind}${place}${match === "" ? "" : `, when ${match}`}`;
}

/** "after 15m unless somebody has the alert, then every 1h"; empty for a handler that notifies at once and once. */
export function stepWords({ after, repeat }: Pick<Definition, "after" | "repeat">): string {
  const first = after === undefined ? "" : `after ${after} if unacknowledged`;
  const then =
    repeat === undefined
      ? ""
      : `every ${repeat}${after === undefined ? " until acknowledged" : ""}`;
  return [first, then].filter((one) => one !== "").join(", then ");
}
