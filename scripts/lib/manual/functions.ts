/** Generates the tables of lambda functions and InfluxQL functions. */

import { INFLUXQL_FUNCTIONS } from "#engine/influxql/registry.ts";
import { NODE_SPECS } from "#engine/nodes/registry.ts";
import { builtins } from "#tick/functions/builtins.ts";
import { conditionFunctions } from "#tick/functions/conditions.ts";
import { conversionFunctions } from "#tick/functions/conversion.ts";
import { mathFunctions } from "#tick/functions/math.ts";
import type { FunctionSpec } from "#tick/functions/spec.ts";
import { statefulFunctions } from "#tick/functions/stateful.ts";
import { stringFunctions } from "#tick/functions/strings.ts";
import { timeFunctions } from "#tick/functions/time.ts";
import { code, prose, table } from "./markdown.ts";
import { parameters } from "./nodes.ts";

const FAMILIES: Readonly<Record<string, readonly FunctionSpec[]>> = {
  conditions: conditionFunctions,
  conversion: conversionFunctions,
  math: mathFunctions,
  stateful: statefulFunctions,
  strings: stringFunctions,
  time: timeFunctions,
};

/** The functions of this family are well known and need no example. */
const KNOWN_FAMILY = "math";

/** Functions that belong to no family on the page. */
export function functionsWithoutFamily(): readonly string[] {
  const known = new Set(Object.values(FAMILIES).flatMap((specs) => specs.map(({ name }) => name)));
  return [...builtins.keys()].filter((name) => !known.has(name));
}

export function functionTable(family: string): string | undefined {
  const specs = FAMILIES[family];
  if (specs === undefined) return undefined;
  // If all functions have the same result type, the page states it once.
  const results = new Set(
    specs.flatMap(({ signatures }) => signatures.map(({ result }) => result)),
  );
  return table(
    ["Function", "Returns", "Description", "Example"],
    specs.map(({ name, signatures, doc, examples }) => [
      code(`${name}(${signaturesText(signatures)})`),
      results.size === 1 ? "" : typesText(new Set(signatures.map(({ result }) => result))),
      prose(doc),
      examples
        .slice(0, family === KNOWN_FAMILY ? 0 : 1)
        .map(({ expression, result }) => `${code(expression)} = ${code(result)}`)
        .join(""),
    ]),
  );
}

/** The accepted types of each parameter, such as `string, int|float`. */
function signaturesText(signatures: FunctionSpec["signatures"]): string {
  const longest = Math.max(...signatures.map(({ params }) => params.length));
  return Array.from({ length: longest }, (_, i) => {
    const types = new Set(signatures.flatMap(({ params }) => params[i] ?? []));
    const isOptional = signatures.some(({ params }) => params.length <= i);
    const text = typesText(types);
    return isOptional ? `[${text}]` : text;
  }).join(", ");
}

/** A parameter that accepts more types is shown as accepting any value. */
const TYPES_MAX = 4;

const typesText = (types: ReadonlySet<string>): string =>
  types.size > TYPES_MAX ? "value" : [...types].join("|");

/** Number of types that fields can have. */
const ANY_FIELD = Math.max(...INFLUXQL_FUNCTIONS.map(({ accepts }) => accepts.length));

const GIVES = {
  aggregate: "one value",
  selector: "one point",
  multi: "a batch",
  transform: "a value per point",
} as const;

export function influxqlTable(): string {
  return table(
    ["Node", "Output", "Field types", "Description"],
    INFLUXQL_FUNCTIONS.map((spec) => {
      const { rest, params } = spec;
      return [
        code(`|${spec.name}${parameters(rest === undefined ? { params } : { params, rest })}`),
        GIVES[spec.kind],
        spec.accepts.length === ANY_FIELD ? "all" : spec.accepts.join(", "),
        NODE_SPECS.get(spec.name)?.doc ?? spec.doc,
      ];
    }),
  );
}
