/** Finds parts of a script that work, but hardly as meant: an alert without a level, a text between double quotes. */

import type { TickValue } from "../environment.ts";
import { type EvaluateOptions, evaluateScript } from "../evaluate.ts";
import { mistakenQuotes } from "./quotes.ts";

export interface Doubt {
  readonly line: number;
  readonly message: string;
}

const MAY_BE_MISTAKEN = /"\s*[!=]=\s*"/;
const HAS_LEVEL = /\.\s*(info|warn|crit)\s*\(/;
const HAS_ALERT = /\|\s*alert\s*\(/;

const NO_LEVEL = "this alert never begins, because it has no level; add .crit(lambda: …)";

/** In the order of their lines; none for a script with faults. */
export function scriptDoubts(script: string, options: EvaluateOptions): readonly Doubt[] {
  const hasNoLevel = HAS_ALERT.test(script) && !HAS_LEVEL.test(script);
  // Most scripts are not read again.
  if (!hasNoLevel && !MAY_BE_MISTAKEN.test(script)) return [];
  try {
    const { nodes } = evaluateScript(script, options);
    const levels = nodes
      .filter((node) => hasNoLevel && node.type.method === "alert")
      .map(({ position }) => ({ line: position?.line ?? 1, message: NO_LEVEL }));
    const values = nodes.flatMap(({ args, calls }) => [
      ...args,
      ...calls.flatMap((call) => call.args),
    ]);
    const quotes = values.flatMap((value) => quotesIn(value, script));
    return [...levels, ...quotes].toSorted((a, b) => a.line - b.line);
  } catch {
    return [];
  }
}

/** A name that the script has elsewhere, too, is a field or tag indeed, and so is one of a join: `a.host`. */
function quotesIn(value: TickValue, script: string): readonly Doubt[] {
  if (value.kind !== "lambda") return [];
  return [...mistakenQuotes(value.value)]
    .filter(({ name }) => !name.includes(".") && script.split(name).length === 2)
    .map(({ message, position }) => ({ line: position.line, message }));
}
