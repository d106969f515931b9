/**
 * Finds the capabilities that a handler definition needs. See
 * `src/cluster/capabilities/capabilities.ts`.
 */

import { ZONED } from "#tick/functions/time.ts";
import type { Expression } from "#tick/syntax/ast.ts";
import { callsOf } from "#tick/syntax/inspect.ts";
import { parseExpression } from "#tick/syntax/parser.ts";
import { matchesFields } from "../options/match.ts";
import type { HandlerSpec } from "./handler.ts";

export function handlerCapabilities(spec: HandlerSpec): readonly string[] {
  const { id: _, topic: __, kind, match, options, ...keys } = spec;
  return [
    `handler ${kind}`,
    ...Object.keys(options ?? {}).map((option) => `handler ${kind} ${option}`),
    ...Object.keys(keys).map((key) => `handler-key ${key}`),
    ...matchCapabilities(match),
    ...templateCapabilities(JSON.stringify(options ?? {})),
  ];
}

/** Returns the capabilities needed by the functions that an expression calls. */
export function functionCapabilities(expression: Expression): readonly string[] {
  return callsOf(expression).flatMap(({ name, args }) => {
    const isZoned = ZONED.has(name) && args.length > 1;
    return [`function ${name}`, ...(isZoned ? ["hours in a named time zone"] : [])];
  });
}

/**
 * Returns the capabilities that a template needs. Without them, a member would send the default
 * text.
 */
export function templateCapabilities(text: string): readonly string[] {
  return [
    ...(text.includes(".AckURL") ? ["template AckURL"] : []),
    ...(text.includes("{{") && /[\w)]\.In\b/.test(text) ? ["template Time.In"] : []),
    ...(/\{\{[^}]*\$(?:activeAt|expr)\b/.test(text) && !/\$(?:activeAt|expr)\s*:=/.test(text)
      ? ["template activeAt and expr"]
      : []),
  ];
}

function matchCapabilities(match: string): readonly string[] {
  if (match === "") return [];
  try {
    const functions = functionCapabilities(parseExpression(match));
    return matchesFields(match) ? [...functions, "match on fields"] : functions;
  } catch {
    // Validation reports the syntax error.
    return [];
  }
}
