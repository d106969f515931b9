/** Reduces the queries and expressions of a Grafana rule to one query and a comparison. */

import { languagesOf } from "#domain/languages/log-queries.ts";
import { formatTickDuration, SECOND } from "#lib/duration.ts";
import { listAt, propertyAt, textAt } from "#lib/formats/json-access.ts";
import type { PromParser } from "../promql/syntax.ts";

/** A rule has no equivalent. The message gives the reason. */
export class Inconvertible extends Error {
  override name = "Inconvertible";
}

export type Language = "prometheus" | "loki";

export interface QueryContext {
  /** The types that the user has given, by data source UID. */
  readonly sources: ReadonlyMap<string, Language>;
  readonly parse: PromParser;
}

export interface GrafanaQuery {
  readonly language: Language;
  readonly sourceUid: string;
  readonly refId: string;
  /** How many seconds before the evaluation the query's time range ends. */
  readonly offsetSeconds: number;
  /** Returns the value of each series. */
  readonly values: string;
  /** Returns the series that meet the condition. */
  readonly expr: string;
  /** What stands for each `$values.REF.Value` in a template. */
  readonly templateValues: ReadonlyMap<string, string>;
  readonly differences: readonly string[];
}

type Step = unknown;

const OPERATORS: Readonly<Record<string, readonly string[]>> = {
  gt: [">"],
  lt: ["<"],
  gte: [">="],
  lte: ["<="],
  eq: ["=="],
  ne: ["!="],
  within_range: [">", "<"],
  within_range_included: [">=", "<="],
  outside_range: ["<", ">"],
  outside_range_included: ["<=", ">="],
};
const NUMBER = /^-?(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?$/i;
const MATH_COMPARISON = /^\s*\$(?:\{([^}]+)\}|(\w+))\s*([<>]=?|[=!]=)\s*(\S+)\s*$/;
/** Each of these returns its input if that is a single value. */
const PLAIN_REDUCERS = ["last", "min", "max", "mean", "median", "sum"];
/** The default scrape interval of a data source, which is the shortest step of its queries. */
const STEP_SECONDS = 15;

const modelOf = (step: Step): unknown => propertyAt(step, "model");
const typeOf = (step: Step): string =>
  ["__expr__", "-100"].includes(textAt(step, "datasourceUid"))
    ? textAt(modelOf(step), "type")
    : "query";
const inputOf = (step: Step): string => textAt(modelOf(step), "expression").replace(/^\$/, "");
const duration = (seconds: number): string =>
  formatTickDuration(Math.round(seconds * 1000) * (SECOND / 1000));

/** Throws `Inconvertible`. All scalars of `rule` are strings. */
export function queryOfRule(rule: unknown, context: QueryContext): GrafanaQuery {
  const steps = new Map(listAt(rule, "data").map((step) => [textAt(step, "refId"), step]));
  const stepAt = (ref: string): Step => {
    if (steps.has(ref)) return steps.get(ref);
    throw new Inconvertible(`it refers to ${JSON.stringify(ref)}, which is not among its queries`);
  };
  const conditionRef = textAt(rule, "condition");
  const { input, compare } = conditionOf(stepAt(conditionRef), conditionRef);
  const reduce = typeOf(stepAt(input)) === "reduce" ? stepAt(input) : undefined;
  const refId = reduce === undefined ? input : inputOf(reduce);
  const step = stepAt(refId);
  if (typeOf(step) === "classic_conditions")
    throw new Inconvertible("a classic condition combines all series into one alert");
  if (typeOf(step) !== "query")
    throw new Inconvertible(`its ${typeOf(step)} expression ${refId} has no exact equivalent`);
  const language = languageOf(step, context);
  const { values, isInstant, differences } = valuesOf(step, reduce, language);
  const kind = language === "prometheus" ? context.parse(values)?.kind : undefined;
  const isAtom = kind !== undefined && kind !== "binary" && !values.includes("#");
  return {
    language,
    sourceUid: textAt(step, "datasourceUid"),
    refId,
    offsetSeconds: secondsOf(step, "to"),
    values: isAtom ? values : enclosed(values),
    expr: compare(isAtom ? values : enclosed(values)),
    // A comparison is 1 while the alert fires. Grafana keeps no value of a range query.
    templateValues: new Map([
      [conditionRef, "1.0"],
      [input, "$value"],
      ...(isInstant ? [[refId, "$value"] as const] : []),
    ]),
    differences,
  };
}

/** A comment at the end of a query would swallow the parenthesis. */
const enclosed = (query: string): string => (query.includes("#") ? `(\n${query}\n)` : `(${query})`);

function conditionOf(step: Step, ref: string): { input: string; compare(values: string): string } {
  const model = modelOf(step);
  if (typeOf(step) === "math") {
    const text = textAt(model, "expression");
    const [, braced, plain, operator, number = ""] = MATH_COMPARISON.exec(text) ?? [];
    if (!NUMBER.test(number))
      throw new Inconvertible(`its math expression ${ref} is not one comparison with a number`);
    return { input: braced ?? plain ?? "", compare: (values) => `${values} ${operator} ${number}` };
  }
  if (typeOf(step) !== "threshold") return { input: ref, compare: (values) => `${values} != 0` };
  const [condition, ...more] = listAt(model, "conditions");
  if (propertyAt(condition, "unloadEvaluator"))
    throw new Inconvertible("it has a recovery threshold, which needs .critReset() in a script");
  const evaluator = propertyAt(condition, "evaluator");
  const type = textAt(evaluator, "type");
  const numbers = listAt(evaluator, "params").map(String);
  const operators = Object.hasOwn(OPERATORS, type) ? OPERATORS[type] : undefined;
  if (!operators?.every((_, i) => NUMBER.test(numbers[i] ?? "")) || more.length > 0)
    throw new Inconvertible(`its threshold ${ref} is not one known comparison with numbers`);
  const parts = operators.map((operator, i) => `${operator} ${numbers[i]}`);
  const compare = (values: string): string =>
    type.startsWith("outside")
      ? parts.map((part) => `${values} ${part}`).join(" or ")
      : [values, ...parts].join(" ");
  return { input: inputOf(step), compare };
}

/** A UID says nothing about its data source, so without a type, only the query's syntax counts. */
function languageOf(step: Step, { parse, sources }: QueryContext): Language {
  const [uid, expr] = [textAt(step, "datasourceUid"), textAt(modelOf(step), "expr")];
  const type = sources.get(uid) ?? textAt(propertyAt(modelOf(step), "datasource"), "type");
  if (expr.trim() === "" || !["", "prometheus", "loki"].includes(type))
    throw new Inconvertible(`its data source ${type || uid} is not queried as Prometheus or Loki`);
  if (type === "prometheus" || type === "loki") return type;
  const languages = languagesOf(expr).join();
  if (languages === "loki") return "loki";
  if (languages === "prometheus" && parse(expr.replace(/\$__\w+/g, "1m"))) return "prometheus";
  throw new Inconvertible(
    `the type of its data source is unknown; use -datasource ${uid}=prometheus or ${uid}=loki`,
  );
}

function secondsOf(step: Step, key: "from" | "to"): number {
  const seconds = Number(textAt(propertyAt(step, "relativeTimeRange"), key));
  if (Number.isSafeInteger(seconds) && seconds >= 0) return seconds;
  throw new Inconvertible("its time range is not a number of seconds");
}

function valuesOf(step: Step, reduce: Step, language: Language) {
  const model = modelOf(step);
  const rangeSeconds = secondsOf(step, "from") - secondsOf(step, "to");
  const query = textAt(model, "expr")
    .trim()
    .replace(/\$__range\b|\$\{__range\}/g, (macro) =>
      rangeSeconds > 0 ? duration(rangeSeconds) : macro,
    );
  const [macro] = /\$\{?__\w+\}?/.exec(query) ?? [];
  if (macro !== undefined)
    throw new Inconvertible(`its query uses ${macro}, which depends on Grafana's settings`);
  const reducer = reduce === undefined ? "" : textAt(modelOf(reduce), "reducer");
  const mode = textAt(propertyAt(modelOf(reduce), "settings"), "mode");
  if (mode === "replaceNN") throw new Inconvertible("it replaces values that are not numbers");
  const differences =
    mode === "dropNN" ? ["NaN and infinite values are compared, not dropped"] : [];
  const isInstant = isInstantQuery(model, language);
  if (!isInstant && reduce === undefined)
    throw new Inconvertible(
      "its range query is not reduced to one value, which fails in Grafana too",
    );
  if (reduce !== undefined && !(isInstant ? PLAIN_REDUCERS : ["last"]).includes(reducer))
    throw new Inconvertible(`the result of its reducer ${reducer} depends on Grafana's step size`);
  if (isInstant) return { values: query, isInstant, differences };
  if (language === "loki") {
    differences.push("a series that ends resolves at once, not when it leaves the time range");
    return { values: query, isInstant, differences };
  }
  if (rangeSeconds <= 0) throw new Inconvertible("its range query has an empty time range");
  // The last value of a series counts until it leaves the range, even after the series has ended.
  const range = `${duration(rangeSeconds)}:${stepOf(model, rangeSeconds)}`;
  return { values: `last_over_time(${enclosed(query)}[${range}])`, isInstant, differences };
}

function isInstantQuery(model: unknown, language: Language): boolean {
  const [instant, range] = ["instant", "range"].map((key) => /^true$/i.test(textAt(model, key)));
  const queryType = textAt(model, "queryType");
  if (language === "loki" && queryType !== "") return queryType === "instant";
  if (instant && range) throw new Inconvertible("its query is both an instant and a range query");
  return instant === true;
}

function stepOf(model: unknown, rangeSeconds: number): string {
  const minimum = textAt(model, "interval");
  if (/^\d+[smh]$/.test(minimum)) return minimum;
  const ofPoints = rangeSeconds / (Number(textAt(model, "maxDataPoints")) || Infinity);
  const ofInterval = Number(textAt(model, "intervalMs")) / 1000 || 0;
  return duration(Math.ceil(Math.min(rangeSeconds, Math.max(STEP_SECONDS, ofPoints, ofInterval))));
}
