/**
 * Finds parts of a good script that can never work although its task runs: mistakes in templates of messages, addresses and other
 * texts, and patterns that are written as texts.
 *
 * They are warnings for the author of the task. Properties find such mistakes in their own calls (`PropertySpec.flaws`).
 */

import { TickError } from "../diagnostic.ts";
import type { NodeDefinition, PropertyCall, PropertySpec, TickValue } from "../environment.ts";
import { type EvaluateOptions, evaluateScript } from "../evaluate.ts";
import { binaryProblem } from "../lambda/operators.ts";
import type { Expression } from "../syntax/ast.ts";
import { children } from "../syntax/inspect.ts";

/** Each at the call that has it. Throws `TickError` for a script with faults. */
export function scriptFlaws(script: string, options: EvaluateOptions): readonly TickError[] {
  return flawsIn(script, evaluateScript(script, options).nodes);
}

export function flawsIn(script: string, nodes: readonly NodeDefinition[]): readonly TickError[] {
  return nodes.flatMap(({ args, calls, type }) => [
    ...patternFlaws(script, args),
    ...flawsOf(script, calls, type.properties),
  ]);
}

function* patternFlaws(script: string, values: readonly TickValue[]): Iterable<TickError> {
  for (const value of values) {
    if (value.kind === "lambda") yield* patternFlawsIn(script, value.value);
  }
}

/** `=~ 'web'` fails for each point. */
function* patternFlawsIn(script: string, node: Expression): Iterable<TickError> {
  for (const child of children(node)) yield* patternFlawsIn(script, child);
  if (node.kind !== "binary" || (node.operator !== "=~" && node.operator !== "!~")) return;
  const { operator, position, right } = node;
  if (right.kind !== "string") return;
  const hint = `write a pattern: ${operator} /${right.value.replaceAll("/", "\\/")}/`;
  yield new TickError(binaryProblem(operator, "string", "string"), { script, position, hint });
}

function* flawsOf(
  script: string,
  calls: readonly PropertyCall[],
  specs: readonly PropertySpec[],
): Iterable<TickError> {
  for (const call of calls) {
    const spec = specs.find(({ name }) => name === call.name);
    const { position } = call;
    yield* patternFlaws(script, call.args);
    for (const flaw of spec?.flaws?.(call) ?? []) yield new TickError(flaw, { script, position });
    if (spec?.opens !== undefined) yield* flawsOf(script, call.calls, spec.opens.properties);
  }
}
