/** Follows one value of a tag through the nodes of a stream script, without running it. */

import { Calls, strings } from "#engine/calls.ts";
import { INFLUXQL_FUNCTIONS } from "#engine/influxql/registry.ts";
import { conditionsOf } from "#engine/status/rule-inputs.ts";
import type { NodeDefinition } from "#tick/environment.ts";
import { builtins } from "#tick/functions/builtins.ts";
import { FunctionState } from "#tick/functions/state.ts";
import { interpret } from "#tick/lambda/interpreter.ts";
import { evaluatePartially } from "#tick/lambda/partial-evaluation.ts";
import type { Scope } from "#tick/lambda/scope.ts";
import { LambdaError } from "#tick/lambda/value.ts";
import type { Expression } from "#tick/syntax/ast.ts";
import { referencesOf, withChildren } from "#tick/syntax/inspect.ts";
import { groupingOf } from "./point-schema.ts";

export interface Tag {
  readonly name: string;
  readonly value: string;
}

/**
 * True if points with the tag can make the alert node raise a critical alert that still has the
 * tag. It errs towards false, so that no correct rule is doubted.
 */
export function canRaiseCritical(alert: NodeDefinition, tag: Tag): boolean {
  const condition = new Calls(alert.calls).lambda("crit");
  if (condition === undefined || !mayHold(condition, tag)) return false;
  const flows = new Map<NodeDefinition, Flow>();
  const flowOf = (node: NodeDefinition): Flow => {
    const flow = flows.get(node) ?? flowAfter(node, node.parents.map(flowOf), tag);
    flows.set(node, flow);
    return flow;
  };
  // The alert of a batch has only the tags of its group.
  return alert.parents
    .map(flowOf)
    .some(({ hasTag, isBatch, isGrouped }) => hasTag && (isGrouped || !isBatch));
}

/** The output of a node. */
interface Flow {
  readonly hasTag: boolean;
  /** True if the tag is one of the dimensions. */
  readonly isGrouped: boolean;
  readonly isBatch: boolean;
}

const SOURCE: Flow = { hasTag: true, isGrouped: false, isBatch: false };

function flowAfter(node: NodeDefinition, inputs: readonly Flow[], tag: Tag): Flow {
  const [input = SOURCE] = inputs;
  const { method } = node.type;
  const grouping = groupingOf(node);
  const isGrouped =
    grouping === undefined
      ? input.isGrouped
      : (grouping.dimensions === "*" || grouping.dimensions.includes(tag.name)) &&
        !grouping.excluded.includes(tag.name);
  const fn = INFLUXQL_FUNCTIONS.find(({ name }) => name === method);
  const keepsAllTags =
    fn === undefined
      ? method !== "join"
      : fn.kind === "selector" || (fn.kind === "multi" && fn.keepsTags === true);
  const isReduced = fn?.kind === "aggregate" || fn?.kind === "selector";
  return {
    hasTag:
      inputs.every(({ hasTag }) => hasTag) && passes(node, tag) && (isGrouped || keepsAllTags),
    isGrouped,
    isBatch: method === "window" || fn?.kind === "multi" || (input.isBatch && !isReduced),
  };
}

/** False if the node filters the value out, may replace it, or computes something from it. */
function passes(node: NodeDefinition, tag: Tag): boolean {
  const { method } = node.type;
  if (method === "from" || method === "where")
    return conditionsOf(node).every((condition) => mayHold(condition, tag));
  if (method === "alert") return true;
  const calls = new Calls(node.calls);
  if (method === "delete") return !calls.all("tag").flatMap(strings).includes(tag.name);
  if (method === "sideload") return !calls.pairs("tag").some(([name]) => name === tag.name);
  if (calls.strings("tags")?.includes(tag.name)) return false;
  return !node.args.some(
    (arg) => arg.kind === "lambda" && referencesOf(arg.value).includes(tag.name),
  );
}

/** False if the condition fails for the tag, whatever the other tags and fields are. */
function mayHold(condition: Expression, { name, value }: Tag): boolean {
  const scope: Scope = { typeOf: () => "string", valueOf: () => value };
  const context = { services: { now: () => ({ ms: 0, ns: 0 }) }, state: new FunctionState() };
  const env = { functions: builtins, context, contextOf: () => context, references: [name] };
  try {
    const result = evaluatePartially(withUnknowns(condition, name), {
      has: (reference) => reference === name,
      holds: (part) => interpret(part, scope, env).value === true,
    });
    return result !== false;
  } catch (error) {
    if (error instanceof LambdaError) return false;
    throw error;
  }
}

/** Inlines nested lambdas, and turns the calls that the tag does not decide into references. */
function withUnknowns(node: Expression, tag: string): Expression {
  if (node.kind === "lambda") return withUnknowns(node.body, tag);
  const isUnknown =
    node.kind === "call" &&
    (node.name === "isPresent"
      ? !referencesOf(node).includes(tag)
      : builtins.get(node.name)?.pure !== true);
  if (isUnknown) return { kind: "reference", name: "", position: node.position };
  return withChildren(node, (child) => withUnknowns(child, tag));
}
