/**
 * The places of a task at which data must keep arriving, from its source down to its conditions.
 * They are read from the counters that edges keep anyway, so they cost nothing per point.
 */

import type { NodeDefinition } from "#tick/environment.ts";
import type { Expression } from "#tick/syntax/ast.ts";
import { children } from "#tick/syntax/inspect.ts";
import { argument, Calls } from "../calls.ts";
import type { PromSpec } from "../io-ports.ts";
import { SHARED_VALUES_MAX } from "../limits.ts";
import { querySourceOf } from "../prometheus/query-source.ts";
import type { RunningNode } from "../runtime/pipeline/running-node.ts";
import { msOf } from "../runtime/task-memory.ts";
import { SharedValues } from "../shared-values.ts";

export interface RuleInput {
  /** `stream` is all points of the task. An empty result of `rows` says nothing about its source. */
  readonly kind: "stream" | "from" | "query" | "prom" | "rows" | "condition";
  /** The node's index in the pipeline. */
  readonly node: number;
  /** The measurement of a `from`, or else the node's name. */
  readonly name: string;
  /** A filter by value or outcome comes first, so the input may exist only during trouble. */
  readonly isSelective: boolean;
  /** False if every alert below expects the input to stop. */
  readonly isNeeded: boolean;
  /** The longest interval of the windows and queries up to here. */
  readonly everyMs: number;
  readonly prom?: PromSpec & { readonly offsetMs: number };
}

/** Names of tags and labels whose values come and go with trouble, such as `code="500"`. */
const OUTCOMES =
  "(?:\\w+_)?(?:code|status|reason|phase|state|result|outcome|level|severity|error|exception)";
const OUTCOME_NAME = new RegExp(`^${OUTCOMES}$`, "i");
/** In InfluxQL or Flux: a comparison with a number, except for `time`, or with an outcome. */
const SELECTIVE_QUERY = new RegExp(
  `(?<!\\btime"?\\s*)(?<![|=])(?:[<>]=?|!=)\\s*-?[\\d.]|\\b${OUTCOMES}"?\\]?\\s*(?:[=!]~|[=!]?=)`,
  "i",
);
const QUERY_KINDS: Readonly<Record<string, RuleInput["kind"]>> = {
  query: "query",
  queryFlux: "query",
  queryProm: "prom",
  querySQL: "rows",
};

const shared = new SharedValues<readonly RuleInput[]>(SHARED_VALUES_MAX);

export function isOutcomeName(name: string): boolean {
  return OUTCOME_NAME.test(name);
}

/** True if a `queryProm` has the annotation with which a Prometheus rule opts out. */
export function hasOptionalInput(query: Calls): boolean {
  return query
    .pairs("annotation")
    .some(([name, text]) => name === "kapacitor_input" && text === "optional");
}

/** Parents come before their children. Call it before the pipeline drops the nodes' properties. */
export function ruleInputsOf(nodes: readonly RunningNode[]): readonly RuleInput[] {
  const needed = neededNodes(nodes);
  const hasAlert = nodes.some(({ status }) => status !== undefined);
  const hasBranches =
    nodes.filter(({ definition }) => definition.type.method === "from").length > 1;
  const paths = new Map<NodeDefinition, Path>();
  const inputs: RuleInput[] = [];
  nodes.forEach(({ definition, status }, node) => {
    const { method } = definition.type;
    const calls = new Calls(definition.calls);
    const path = pathTo(definition, paths);
    paths.set(definition, { ...path, isSelective: path.isSelective || status !== undefined });
    const { isSelective, everyMs } = path;
    const isNeeded = needed.has(definition);
    const input = { node, name: definition.name, isSelective, isNeeded, everyMs };
    const queryKind = QUERY_KINDS[method];
    if (method === "stream") inputs.push({ ...input, kind: "stream" });
    else if (!hasAlert) return;
    else if (method === "from" && (hasBranches || calls.last("where") !== undefined))
      inputs.push({ ...input, kind: "from", name: calls.string("measurement") ?? "" });
    else if (queryKind === "prom") {
      const isOptional = hasOptionalInput(calls);
      const prom = promOf(definition, calls);
      inputs.push({ ...input, kind: "prom", isNeeded: isNeeded && !isOptional, prom });
    } else if (queryKind !== undefined) inputs.push({ ...input, kind: queryKind });
    else if (status !== undefined && !path.omitsHealthy)
      inputs.push({ ...input, kind: "condition" });
  });
  return shared.of(JSON.stringify(inputs), () => inputs);
}

interface Path extends Pick<RuleInput, "isSelective" | "everyMs"> {
  /** Data does not reach the node while all is well, or reaches it also without any input. */
  readonly omitsHealthy: boolean;
}

function pathTo(node: NodeDefinition, paths: ReadonlyMap<NodeDefinition, Path>): Path {
  const { method } = node.type;
  const above = node.parents.flatMap((parent) => paths.get(parent) ?? []);
  const kind = QUERY_KINDS[method];
  const everyMs = kind !== undefined || method === "window" ? msOf(node.calls, "every") : 0;
  return {
    isSelective: above.some((path) => path.isSelective) || selects(node),
    everyMs: Math.max(everyMs, ...above.map((path) => path.everyMs)),
    omitsHealthy:
      kind === "prom" ||
      kind === "rows" ||
      method === "stats" ||
      above.some((path) => path.omitsHealthy),
  };
}

function selects({ type: { method }, args, calls }: NodeDefinition): boolean {
  if (QUERY_KINDS[method] === "query")
    return SELECTIVE_QUERY.test(argument(args, 0, "string").value);
  const filters =
    method === "where" ? [args] : method === "from" ? new Calls(calls).all("where") : [];
  return (
    method === "changeDetect" ||
    filters.some((filter) => testsOutcome(argument(filter, 0, "lambda").value))
  );
}

function testsOutcome(node: Expression): boolean {
  if (node.kind === "reference") return isOutcomeName(node.name);
  const operands = children(node);
  const hasValue =
    node.kind === "binary" &&
    node.operator !== "AND" &&
    node.operator !== "OR" &&
    operands.some(({ kind }) => kind === "int" || kind === "float" || kind === "bool");
  return hasValue || operands.some(testsOutcome);
}

/** The nodes that feed an alert which needs its input. A `deadman` reports silence itself. */
function neededNodes(nodes: readonly RunningNode[]): ReadonlySet<NodeDefinition> {
  const needed = new Set<NodeDefinition>();
  for (const { definition, spec, status } of nodes.toReversed()) {
    if (status?.needsInput === true) needed.add(definition);
    if (needed.has(definition) && spec.observesParent !== true)
      for (const parent of definition.parents) needed.add(parent);
  }
  return needed;
}

function promOf(node: NodeDefinition, calls: Calls): NonNullable<RuleInput["prom"]> {
  return {
    text: argument(node.args, 0, "string").value,
    ...querySourceOf(calls),
    offsetMs: msOf(node.calls, "offset"),
  };
}

/** The number of points or batches that have passed the input since the task started. */
export function countAt({ kind, node }: RuleInput, nodes: readonly RunningNode[]): number {
  const running = nodes[node] as RunningNode;
  if (kind === "stream" || kind === "condition") return running.collected;
  if (kind === "from") return running.emitted;
  return running.counters.find(([name]) => name === "points_queried")?.[1] ?? 0;
}
