/** Finds the selectors without whose series a PromQL query can return nothing. */

import type { PromSpec } from "#engine/io-ports.ts";
import { SharedValues } from "#engine/shared-values.ts";
import { isOutcomeName } from "#engine/status/rule-inputs.ts";
import {
  formatSelector,
  loadPromParser,
  type PromExpression,
  partsOf,
  type Selector,
} from "./syntax.ts";

/** Metrics that exist only during trouble: alerts, and reasons such as why a pod is waiting. */
const TROUBLE_METRIC = /^ALERTS(?:_FOR_STATE)?$|_reason$/;
/** Beyond this many combinations, the two sides of an `or` count as one list of alternatives. */
const COMBINATIONS_MAX = 16;
const CACHED_QUERIES_MAX = 1_000;

/**
 * Returns lists of alternatives. The query needs a series from each list. It needs none for
 * `absent`, for the right side of `unless`, or for an `or` with a side such as `vector(0)`.
 */
export function requiredSelectors(expression: PromExpression): readonly (readonly Selector[])[] {
  switch (expression.kind) {
    case "literal":
      return [];
    case "selector":
      return TROUBLE_METRIC.test(expression.metric) ? [] : [[{ ...expression, range: "" }]];
    case "binary": {
      const left = requiredSelectors(expression.left);
      if (expression.operator === "unless") return left;
      const right = requiredSelectors(expression.right);
      if (expression.operator !== "or") return [...left, ...right];
      if (left.length * right.length > COMBINATIONS_MAX) return [[...left, ...right].flat()];
      return left.flatMap((some) => right.map((others) => [...some, ...others]));
    }
    default:
      return expression.name.startsWith("absent") ? [] : expression.args.flatMap(requiredSelectors);
  }
}

/** Drops matchers such as `code=~"5.."`, whose series appear with the first error. */
export function withoutOutcomes(selector: Selector): Selector {
  if (selector.metric === "") return selector;
  return { ...selector, matchers: selector.matchers.filter(({ label }) => !isOutcomeName(label)) };
}

interface Need {
  readonly selectors: readonly string[];
  readonly isPerSeries: boolean;
}

/** Returns the function that gives the selectors to watch, or `undefined` for another language. */
export async function loadSelectorNeeds(
  isLogQuery: (query: PromSpec) => boolean,
): Promise<(query: PromSpec) => readonly Need[] | undefined> {
  const parse = await loadPromParser();
  const known = new SharedValues<readonly Need[] | undefined>(CACHED_QUERIES_MAX);
  return (query) =>
    isLogQuery(query) ? undefined : known.of(query.text, () => needsOf(parse(query.text)));
}

function needsOf(expression: PromExpression | undefined): readonly Need[] | undefined {
  if (expression === undefined) return undefined;
  const isAggregated = partsOf(expression).some(({ kind }) => kind === "aggregate");
  const required = requiredSelectors(expression);
  const needs = required.map((alternatives) => {
    const watched = alternatives.map(withoutOutcomes);
    const isExact = watched.every(
      (one, i) => one.matchers.length === alternatives[i]?.matchers.length,
    );
    const selectors = [...new Set(watched.map(formatSelector))].sort();
    return { selectors, isPerSeries: isExact && !isAggregated && required.length === 1 };
  });
  return [...new Map(needs.map((need) => [need.selectors.join(), need])).values()];
}
