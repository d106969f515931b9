/** Generates the tables of inputs, outputs and properties of pipeline nodes. */

import { SCALING_PROPERTIES } from "#engine/autoscale/scaling-options.ts";
import type { AnyNodeSpec } from "#engine/node.ts";
import { influxqlNodes } from "#engine/nodes/influxql.ts";
import { NODE_SPECS } from "#engine/nodes/registry.ts";
import type { ParamType, PropertySpec } from "#tick/environment.ts";
import { code, prose, splitDefault, table } from "./markdown.ts";

const INPUT = { stream: "stream", batch: "batch", either: "stream or batch" } as const;
const OUTPUT = { stream: "stream", batch: "batch", same: "same as input", none: "none" } as const;

/** The input kind of nodes that validate it themselves. */
const ONLY: Readonly<Record<string, "stream" | "batch">> = { trickle: "batch", window: "stream" };

/** The names of parameter types in TICKscript. */
const WORDS: Readonly<Record<ParamType, string>> = {
  int: "int",
  float: "float",
  string: "string",
  bool: "bool",
  duration: "duration",
  lambda: "lambda",
  regex: "regex",
  node: "node",
  any: "value",
};

/** Autoscale nodes whose common properties are documented on the `k8sAutoscale` page. */
const AS_FIRST: ReadonlySet<string> = new Set(["ec2Autoscale", "swarmAutoscale"]);

/** Nodes that have their own page. InfluxQL functions share one page. */
export function shownNodes(): readonly AnyNodeSpec[] {
  const others = new Set(influxqlNodes);
  return [...NODE_SPECS.values()].filter((spec) => spec.hidden !== true && !others.has(spec));
}

export function nodeTable(method: string): string | undefined {
  const spec = NODE_SPECS.get(method);
  if (spec === undefined) return undefined;
  const isSource = method === "stream" || method === "batch";
  const call = isSource ? method : `|${method}${parameters(spec)}`;
  const head = isSource
    ? prose(spec.doc)
    : `${prose(spec.doc)}\n\nSyntax: ${code(call)}. Input: ${INPUT[ONLY[method] ?? spec.wants]}. Output: ${OUTPUT[spec.provides]}.`;
  // Common to all nodes, and documented on the TICKscript page.
  const elsewhere = new Set([
    "quiet",
    ...(AS_FIRST.has(method) ? SCALING_PROPERTIES.map(({ name }) => name) : []),
  ]);
  const properties = (spec.properties ?? []).filter(({ name }) => !elsewhere.has(name));
  return properties.length === 0 ? head : `${head}\n\n${propertyTable(properties)}`;
}

export function propertyTable(properties: readonly PropertySpec[]): string {
  return table(
    ["Property", "Default", "Description"],
    properties.map((property) => {
      const { text, initial } = splitDefault(property.doc);
      return [code(`.${property.name}${parameters(property)}`), prose(initial), prose(text)];
    }),
  );
}

/** `(string, [duration], string…)`. */
export function parameters({
  params = [],
  rest,
  optional = 0,
}: {
  readonly params?: readonly ParamType[];
  readonly rest?: ParamType;
  readonly optional?: number;
}): string {
  const fixed = params.map((type, i) =>
    i < params.length - optional ? WORDS[type] : `[${WORDS[type]}]`,
  );
  return `(${[...fixed, ...(rest === undefined ? [] : [`${WORDS[rest]}…`])].join(", ")})`;
}
