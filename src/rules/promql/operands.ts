/**
 * Finds the operands of a PromQL query's comparisons. They have series even while all is well, so an
 * empty operand means that the rule cannot fire.
 */

import { MINUTE_MS } from "#lib/time-units.ts";
import { isScalar } from "./label-matching.ts";
import {
  type Binary,
  type Call,
  formatSelector,
  instantText,
  type PromExpression,
  partsOf,
  rangeMsOf,
  type Selector,
} from "./syntax.ts";

export type Operand = SelectorOperand | RangeOperand | MatchOperand | BucketsOperand | OperandList;

interface Probed {
  /** The expression, with the history that the rule reads. */
  readonly text: string;
  /** The same expression on recent data, which is cheaper. Series in it prove series in `text`. */
  readonly recentText: string;
}

export interface SelectorOperand extends Probed {
  readonly kind: "selector";
  readonly selector: Selector;
  /** True for a counter whose rule fires only when it rises, and so can do without it until then. */
  readonly mayBeUnused: boolean;
  /** Gives another selector the history of this one. */
  withHistory(selector: Selector): string;
}

/** A function that needs two samples in its range. */
export interface RangeOperand extends Probed {
  readonly kind: "range";
  readonly name: string;
  readonly parts: readonly [SelectorOperand];
}

/** An operation on two vectors, which returns only the series that have a partner. */
export interface MatchOperand extends Probed {
  readonly kind: "match";
  readonly operator: string;
  readonly sides: readonly [string, string];
  readonly parts: readonly Operand[];
}

/** A function of a histogram, which ignores float series that lack the label `le`. */
export interface BucketsOperand extends Probed {
  readonly kind: "buckets";
  readonly name: string;
  readonly parts: readonly Operand[];
}

export interface OperandList {
  readonly kind: "all" | "any";
  readonly parts: readonly Operand[];
}

interface Context {
  readonly query: string;
  /** The subqueries around the expression, from the inside out. */
  readonly subqueries: readonly string[];
  /** True if a higher value of the expression brings the rule closer to firing. */
  readonly firesHigh: boolean;
}

/** Metrics that exist only during trouble: alerts, and reasons such as why a pod is waiting. */
const TROUBLE_METRIC = /^ALERTS(?:_FOR_STATE)?$|_reason$/;
const NEEDS_TWO_SAMPLES = /^(?:i?rate|increase|i?delta|deriv|predict_linear)$/;
const READS_BUCKETS = /^histogram_(?:quantile|fraction)$/;
const READS_COUNTER = /^(?:i?rate|increase)$/;

/**
 * The query needs series from each operand. It needs none for `absent`, for the right side of
 * `unless`, or for an `or` with a side such as `vector(0)`.
 */
export function operandsOf(expression: PromExpression, query: string): readonly Operand[] {
  return operandsIn(expression, { query, subqueries: [], firesHigh: true });
}

/** Yields the selectors of an operand. */
export function* selectorsOf(operand: Operand): Generator<SelectorOperand> {
  if (operand.kind === "selector") yield operand;
  else for (const part of operand.parts) yield* selectorsOf(part);
}

function operandsIn(expression: PromExpression, outer: Context): readonly Operand[] {
  if (expression.kind === "literal") return [];
  const context = { ...outer, subqueries: [...(expression.subqueries ?? []), ...outer.subqueries] };
  if (expression.kind === "binary") return operandsOfBinary(expression, context);
  if (expression.kind !== "selector") return operandsOfCall(expression, context);
  if (TROUBLE_METRIC.test(expression.metric)) return [];
  return [selectorOperand(expression, context)];
}

function selectorOperand(selector: Selector, context: Context): SelectorOperand {
  const withHistory = (one: Selector): string => {
    const isLong = (rangeMsOf(one) ?? 0) > LOOKBACK_MS;
    const text = isLong ? `last_over_time(${formatSelector(one)})` : instantText(one);
    return inSubqueries(text, context);
  };
  return {
    kind: "selector",
    selector,
    text: withHistory(selector),
    recentText: instantText(selector),
    mayBeUnused: context.firesHigh && selector.metric.endsWith("_total"),
    withHistory,
  };
}

function operandsOfCall(call: Call, context: Context): readonly Operand[] {
  const { name, args } = call;
  if (name.startsWith("absent")) return [];
  const parts = args.flatMap((arg) => operandsIn(arg, context));
  if (READS_BUCKETS.test(name) && parts.length > 0 && canUnfilter(call))
    return [{ kind: "buckets", name, ...probed(unfiltered(call, context), context), parts }];
  const [part] = parts;
  const readsRange = args[0]?.kind === "selector" && args[0].range !== "";
  if (!NEEDS_TWO_SAMPLES.test(name) || !readsRange || part?.kind !== "selector") return parts;
  // `rate` drops the names, which fails for a selector that matches several metrics.
  if (part.selector.metric === "") return parts;
  const selector = { ...part, mayBeUnused: context.firesHigh && READS_COUNTER.test(name) };
  const text = `rate(${formatSelector(part.selector)})`;
  return [{ kind: "range", name, ...probed(text, context), parts: [selector] }];
}

function operandsOfBinary(binary: Binary, context: Context): readonly Operand[] {
  const { operator, left, right } = binary;
  const [leftHigh, rightHigh] = directionsOf(operator, context.firesHigh);
  const ofLeft = operandsIn(left, { ...context, firesHigh: leftHigh });
  if (operator === "unless") return ofLeft;
  const ofRight = operandsIn(right, { ...context, firesHigh: rightHigh });
  const parts = [...ofLeft, ...ofRight];
  if (operator === "or") {
    if (ofLeft.length === 0 || ofRight.length === 0) return [];
    return [{ kind: "any", parts: [ofLeft, ofRight].map(allOf) }];
  }
  if (operator === "and" || !isMatch(binary) || !canUnfilter(left) || !canUnfilter(right))
    return parts;
  const { keeps, labels } = binary.matching;
  const on = keeps || labels.length > 0 ? ` ${keeps ? "on" : "ignoring"}(${quoted(labels)})` : "";
  // `and` matches like the operator itself, but duplicates that a filter would drop cannot fail it.
  const text = `(${unfiltered(left, context)}) and${on} (${unfiltered(right, context)})`;
  const sides = [nameOf(left), nameOf(right)] as const;
  return [{ kind: "match", operator, sides, ...probed(text, context), parts }];
}

/** Whether a higher value of each side brings the rule closer to firing. */
function directionsOf(operator: string, firesHigh: boolean): readonly [boolean, boolean] {
  if (operator.startsWith(">") || operator === "!=") return [true, false];
  if (operator.startsWith("<")) return [false, true];
  if (operator === "==") return [false, false];
  return [firesHigh, firesHigh && operator !== "/" && operator !== "-"];
}

function isMatch(part: PromExpression): boolean {
  return part.kind === "binary" && !isScalar(part.left) && !isScalar(part.right);
}

/** False if the expression may be empty while all is well, even without its comparisons. */
function canUnfilter(expression: PromExpression): boolean {
  return partsOf(expression).every((part) => {
    if (part.kind === "literal") return true;
    if (part.kind === "selector") return !TROUBLE_METRIC.test(part.metric);
    if (part.kind !== "binary") return !part.name.startsWith("absent");
    if (part.operator === "or") return true;
    if (part.operator === "and" || part.operator === "unless") return false;
    // Without its filter, a side may have duplicates, which would fail the probe.
    return !isMatch(part) || [part.left, part.right].every((side) => filtersIn(side).length === 0);
  });
}

function filtersIn(expression: PromExpression): readonly number[] {
  return partsOf(expression)
    .flatMap((part) => (part.kind === "binary" && part.filtersAt ? [part.filtersAt] : []))
    .toArray();
}

/** The text of an instant vector, with `bool` after each comparison so that it drops no series. */
function unfiltered(expression: PromExpression, { query }: Context): string {
  if (expression.kind === "literal") return "";
  if (expression.kind === "selector") return formatSelector(expression);
  const { start, end } = expression;
  const cuts = [start, ...filtersIn(expression).toSorted((a, b) => a - b)];
  return cuts.map((from, i) => query.slice(from, cuts[i + 1] ?? end)).join(" bool ");
}

/** Names a side by its first metric. */
function nameOf(side: PromExpression): string {
  const selector = partsOf(side).find((part) => part.kind === "selector");
  return selector === undefined ? "the other side" : selector.metric || instantText(selector);
}

function allOf(parts: readonly Operand[]): Operand {
  return parts.length === 1 ? (parts[0] as Operand) : { kind: "all", parts };
}

const quoted = (labels: readonly string[]): string =>
  labels.map((label) => (/^[A-Za-z_]\w*$/.test(label) ? label : JSON.stringify(label))).join(",");

/** How far back an instant selector reads, by default. */
const LOOKBACK_MS = 5 * MINUTE_MS;
/** Strings and comments come first, so that brackets in them are skipped. */
const RANGES = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`|#.*|\[(\w+)\]/g;

function probed(text: string, context: Context): Probed {
  const recentText = text.replace(RANGES, (whole, range: string | undefined) =>
    range !== undefined && (rangeMsOf({ range }) ?? 0) > LOOKBACK_MS ? "[5m]" : whole,
  );
  return { text: inSubqueries(text, context), recentText };
}

function inSubqueries(text: string, { subqueries }: Context): string {
  return subqueries.reduce((inner, subquery) => `last_over_time((${inner})${subquery})`, text);
}
