/**
 * Warns about nodes that do not work well with a source that is partitioned among members.
 *
 * Each member sees only its own partitions, and rereads some history when it takes one over. A
 * stateful node must therefore group by the partitioning tags, depend only on that much history,
 * and give the same results wherever reading starts.
 */

import type { NodeDefinition, TickValue } from "#tick/environment.ts";
import { statefulFunctions } from "#tick/functions/stateful.ts";
import type { Expression } from "#tick/syntax/ast.ts";
import { children } from "#tick/syntax/inspect.ts";
import { Calls } from "../calls.ts";
import { readDimensions } from "../groups/grouping.ts";

type Dimensions = readonly string[] | "*";

/** Nodes whose outcome depends on one point alone. */
const STATELESS: ReadonlySet<string> = new Set([
  "stream",
  "from",
  "where",
  "eval",
  "default",
  "delete",
  "groupBy",
  "noop",
  "union",
  "shift",
  "log",
  "httpOut",
  "httpPost",
  "influxDBOut",
  "kapacitorLoopback",
  "sideload",
  "flatten",
]);

/** `tags` are the tags by which the source is partitioned. Empty if they are unknown. */
export function partitionWarnings(
  nodes: readonly NodeDefinition[],
  tags: readonly string[],
): readonly string[] {
  const grouped = new Map<NodeDefinition, Dimensions>();
  /**
   * Returns the nodes whose groups span partitions, and their descendants. Only the first node of a
   * chain gets a warning.
   */
  const spanning = new Set<NodeDefinition>();
  const advice: string[] = [];
  for (const node of nodes) {
    const { method } = node.type;
    const dimensions = dimensionsOf(node, grouped.get(node.parents[0] ?? node) ?? []);
    grouped.set(node, dimensions);
    if (method !== "groupBy" && node.parents.some((parent) => spanning.has(parent))) {
      spanning.add(node);
    }
    const endless = endlessOf(node);
    if (endless !== undefined) advice.push(`${node.name} ${endless}`);
    if (STATELESS.has(method) || spanning.has(node) || dimensions === "*") continue;
    const missing = tags.filter((tag) => !dimensions.includes(tag));
    if (missing.length === 0) continue;
    spanning.add(node);
    const by = missing.join(", ");
    advice.push(`${node.name} does not group by ${by}: each member sees a part of its groups`);
  }
  return advice;
}

function dimensionsOf({ type, args, calls: made }: NodeDefinition, above: Dimensions): Dimensions {
  if (type.method === "groupBy") return readDimensions(args);
  if (type.method !== "from") return above;
  return readDimensions(new Calls(made).last("groupBy") ?? []);
}

const AFTER = "after another member has taken over";
const ENDLESS = `remembers without end, and begins anew ${AFTER}`;
const COUNTS = `counts points, and begins elsewhere ${AFTER}`;

/**
 * Returns why rereading recent history cannot restore the node's state, or `undefined` if it can.
 */
function endlessOf({ type, args, calls: made }: NodeDefinition): string | undefined {
  const calls = new Calls(made);
  switch (type.method) {
    case "window":
      if ((calls.count("periodCount") ?? 0) > 0) return COUNTS;
      if (calls.flag("align") || Number(calls.duration("every") ?? 0) === 0) return undefined;
      return `is not aligned, and closes at other times ${AFTER}: add .align()`;
    case "sample":
      return args[0]?.kind === "int" ? COUNTS : undefined;
    case "stateDuration":
    case "stateCount":
    case "cumulativeSum":
      return ENDLESS;
    default: {
      const values = [...args, ...made.flatMap((call) => call.args)];
      const isEndless = type.goType === "*pipeline.UDFNode" || calls.last("flapping") !== undefined;
      return isEndless || values.some(remembers) ? ENDLESS : undefined;
    }
  }
}

const STATEFUL: ReadonlySet<string> = new Set(statefulFunctions.map(({ name }) => name));

/** A lambda that calls `count`, `sigma` or `spread`. */
function remembers(value: TickValue): boolean {
  const calls = (node: Expression): boolean =>
    (node.kind === "call" && STATEFUL.has(node.name)) || children(node).some(calls);
  return value.kind === "lambda" && calls(value.value);
}
