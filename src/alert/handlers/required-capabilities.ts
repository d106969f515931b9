/**
 * Finds the capabilities that a handler definition needs. See
 * `src/cluster/capabilities/capabilities.ts`.
 */

import { type Capability, capabilityOf } from "#cluster/capabilities/capabilities.ts";
import { ZONED } from "#tick/functions/time.ts";
import type { Expression } from "#tick/syntax/ast.ts";
import { callsOf } from "#tick/syntax/inspect.ts";
import { parseExpression } from "#tick/syntax/parser.ts";
import { matchesFields } from "../options/match.ts";
import type { HandlerSpec } from "./handler.ts";

export function handlerCapabilities(spec: HandlerSpec): readonly Capability[] {
  const { id: _, topic: __, kind, match, options, ...keys } = spec;
  return [
    capabilityOf("handler", kind),
    ...Object.keys(options ?? {}).map((option) => capabilityOf("handler", `${kind} ${option}`)),
    ...Object.keys(keys).map((key) => capabilityOf("handler-key", key)),
    ...matchCapabilities(match),
    ...templateCapabilities(JSON.stringify(options ?? {})),
  ];
}

/** Returns the capabilities needed by the functions that an expression calls. */
export function functionCapabilities(expression: Expression): readonly Capability[] {
  return callsOf(expression).flatMap(({ name, args }) => {
    const isZoned = ZONED.has(name) && args.length > 1;
    const own = capabilityOf("function", name);
    return isZoned ? [own, "hours in a named time zone"] : [own];
  });
}

/**
 * Returns the capabilities that a template needs. Without them, a member would send the default
 * text.
 */
export function templateCapabilities(text: string): readonly Capability[] {
  const found: Capability[] = [];
  if (text.includes(".AckURL")) found.push("template AckURL");
  if (text.includes("{{") && /[\w)]\.In\b/.test(text)) found.push("template Time.In");
  if (/\{\{[^}]*\$(?:activeAt|expr)\b/.test(text) && !/\$(?:activeAt|expr)\s*:=/.test(text))
    found.push("template activeAt and expr");
  return found;
}

function matchCapabilities(match: string): readonly Capability[] {
  if (match === "") return [];
  try {
    const functions = functionCapabilities(parseExpression(match));
    return matchesFields(match) ? [...functions, "match on fields"] : functions;
  } catch {
    // Validation reports the syntax error.
    return [];
  }
}
