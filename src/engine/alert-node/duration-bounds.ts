/**
 * Computes what an alert node's input would be if a restarted `stateDuration` or `stateCount` had
 * run for a very long time. It follows their fields through `eval`, joins and aggregates.
 */

import type { Group } from "#model/group.ts";
import type { Point } from "#model/point.ts";
import type { FieldValue } from "#model/shape.ts";
import type { NodeDefinition } from "#tick/environment.ts";
import { compileLambda } from "#tick/lambda/lambda.ts";
import { argument, Calls, lambdas, strings } from "../calls.ts";
import { lambdaServices } from "../groups/group-lambdas.ts";
import type { NodeContext } from "../node.ts";
import { fieldTypeOf } from "../points/eval-scope.ts";
import { FieldWriter } from "../points/field-writer.ts";
import { ancestorsOf, trackedFieldOf } from "./stateful-ancestors.ts";

/** A field is either a duration or count under any name, or a value computed from one. */
type Bound = { readonly tracked: string } | { readonly value: FieldValue };
type Bounds = ReadonlyMap<string, Bound>;

interface Query {
  readonly group: Group;
  /** The fields of the durations and counts whose start is unknown. */
  readonly restarted: readonly string[];
  /** Collects the fields of `restarted` whose condition is still true. */
  readonly running: Set<string>;
}

/** Derives the bounds of a node's output from those of its parents. */
type Step = (parents: readonly Bounds[], query: Query) => Bounds;

const NONE: Bounds = new Map();
/** Small enough that a script can convert it to a duration without an overflow. */
const COUNT_MAX = 2 ** 31;

export class DurationBounds {
  /** The durations, counts and nodes below them, by ID. Parents come before their children. */
  readonly #nodes = new Map<number, { readonly parents: readonly number[]; readonly step: Step }>();

  constructor(context: NodeContext) {
    for (const node of ancestorsOf(context.definition)) {
      const parents = node.parents.map(({ id }) => id);
      if (trackedFieldOf(node) !== undefined || parents.some((id) => this.#nodes.has(id)))
        this.#nodes.set(node.id, { parents, step: stepOf(node, context) });
    }
  }

  /** Returns `point` with the longest durations, and the fields of `restarted` that have not ended. */
  longest(
    group: Group,
    point: Point,
    restarted: readonly string[],
  ): { readonly point: Point; readonly running: readonly string[] } {
    const query: Query = { group, restarted, running: new Set() };
    const outputs = new Map<number, Bounds>();
    let bounds = NONE;
    for (const [id, { parents, step }] of this.#nodes) {
      const inputs = parents.map((parent) => outputs.get(parent) ?? NONE);
      bounds = step(inputs, query);
      outputs.set(id, bounds);
    }
    return { point: withBounds(point, bounds, query), running: [...query.running] };
  }
}

function stepOf(node: NodeDefinition, context: NodeContext): Step {
  const tracked = trackedFieldOf(node);
  if (tracked !== undefined) return (parents) => merge(parents).set(tracked, { tracked });
  const { method } = node.type;
  const calls = new Calls(node.calls);
  switch (method) {
    case "eval":
      return evalStepOf(node, context);
    case "join": {
      const delimiter = calls.string("delimiter") ?? ".";
      const prefixes = strings(calls.last("as") ?? []).map((name) => name + delimiter);
      return (parents) =>
        new Map(
          parents.flatMap((bounds, i) =>
            [...bounds].map(([name, bound]) => [prefixes[i] + name, bound] as const),
          ),
        );
    }
    case "first":
    case "last":
    case "max":
    case "mean":
    case "median":
    case "min":
    case "mode":
    case "movingAverage":
    case "percentile": {
      const field = argument(node.args, 0, "string").value;
      const as = calls.string("as") ?? method;
      return (parents) => {
        const bounds = merge(parents);
        const bound = bounds.get(field);
        return bound === undefined ? bounds : bounds.set(as, bound);
      };
    }
    default:
      return merge;
  }
}

/** Evaluates the node's last input again, because its output may lack the duration. */
function evalStepOf(node: NodeDefinition, context: NodeContext): Step {
  const inputs = context.recordInputsOf(node);
  const names = strings(new Calls(node.calls).last("as") ?? []);
  const expressions = lambdas(node.args).map((expression) => compileLambda(expression));
  return (parents, query) => {
    const bounds = merge(parents);
    const input = inputs.get(query.group.id);
    if (input === undefined) return bounds;
    let scope = withBounds(input, bounds, query);
    for (const [i, lambda] of expressions.entries()) {
      const name = names[i] ?? "";
      const state = lambda.newState(lambdaServices(context.services));
      const isBounded = !lambda.isStateful && lambda.references.some((one) => bounds.has(one));
      bounds.delete(name);
      try {
        const value = lambda.evaluate(scope, state) as FieldValue;
        if (isBounded) bounds.set(name, { value });
        if ((input.field(name) ?? input.series.tag(name)) === undefined)
          scope = new FieldWriter(name, fieldTypeOf(state.resultType)).write(scope, value);
      } catch {
        // The expression fails for such a long duration, so its actual result counts.
      }
    }
    return bounds;
  };
}

function merge(parents: readonly Bounds[]): Map<string, Bound> {
  return new Map(parents.flatMap((bounds) => [...bounds]));
}

function withBounds(actual: Point, bounds: Bounds, { restarted, running }: Query): Point {
  let point = actual;
  for (const [name, bound] of bounds) {
    const type = actual.fieldType(name);
    if (type === undefined || type === "null") continue;
    const writer = new FieldWriter(name, type);
    if ("value" in bound) point = writer.write(point, bound.value);
    else if (restarted.includes(bound.tracked) && Number(actual.field(name)) >= 0) {
      running.add(bound.tracked);
      point = writer.write(point, type === "int" ? COUNT_MAX : Number.MAX_SAFE_INTEGER);
    }
  }
  return point;
}
