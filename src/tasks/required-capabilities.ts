/**
 * Lists the capabilities that a script needs: its nodes, properties and functions. See
 * `src/cluster/capabilities/capabilities.ts`.
 */

import { functionWords, templateWords } from "#alert/required-capabilities.ts";
import type { PropertyCall, ScriptResult, TickValue } from "#tick/environment.ts";

/** The escalation properties that every inline handler accepts, named as in handler files. */
const STEPS: ReadonlySet<string> = new Set(["after", "repeat"]);

export function wordsOfScript({ nodes }: Pick<ScriptResult, "nodes">): readonly string[] {
  const words = new Set<string>();
  const addFunctions = (values: readonly TickValue[]): void => {
    for (const value of values) {
      if (value.kind === "list") addFunctions(value.value);
      if (value.kind === "string") for (const word of templateWords(value.value)) words.add(word);
      if (value.kind !== "lambda") continue;
      for (const word of functionWords(value.value)) words.add(word);
    }
  };
  const addCalls = (of: string, calls: readonly PropertyCall[]): void => {
    for (const { name, written, args, calls: inner } of calls) {
      if (written !== undefined) words.add("property url");
      if (of.includes(".") && STEPS.has(name)) words.add(`handler-key ${name}`);
      const word = `${of}.${name}`;
      words.add(word);
      addFunctions(args);
      addCalls(word, inner);
    }
  };
  for (const { type, args, calls } of nodes) {
    const word = `node ${type.method}`;
    words.add(word);
    addFunctions(args);
    addCalls(word, calls);
  }
  return [...words];
}
