/** Advises on rules in PromQL that are valid, but cannot fire as intended. */

import type { PromSpec } from "#engine/io-ports.ts";
import type { Clock } from "#lib/clock.ts";
import { MINUTE_MS } from "#lib/time-units.ts";
import { TimeSlice } from "#lib/yield.ts";
import type { StoredTask } from "#tasks/task-store.ts";
import type { TickEnvironment } from "#tick/environment.ts";
import { promQueriesOf, type ScriptQuery } from "../lint/query-hints.ts";
import { labelMismatch } from "./label-matching.ts";
import { requiredSelectors, withoutOutcomes } from "./selectors.ts";
import {
  formatSelector,
  loadPromParser,
  type PromExpression,
  partsOf,
  rangeMsOf,
  type Selector,
} from "./syntax.ts";

interface SeriesCounter {
  /** Counts the series of each expression. Those without a prompt result are left out. */
  countNow(
    source: Omit<PromSpec, "text"> & { readonly offsetMs: number },
    expressions: readonly string[],
  ): Promise<ReadonlyMap<string, number>>;
}

export interface PromqlAdviceDeps {
  readonly clock: Clock;
  readonly environment: TickEnvironment;
  readonly probes: SeriesCounter;
  isLogQuery(query: PromSpec): boolean;
}

interface TaskQuery extends ScriptQuery {
  readonly task: string;
}

interface Parsed extends TaskQuery {
  readonly expression: PromExpression;
}

type Count = (expressions: readonly string[]) => Promise<ReadonlyMap<string, number>>;

/** These functions return nothing for a range with fewer than two samples. */
const NEEDS_TWO_SAMPLES = /^(?:i?rate|increase|i?delta|deriv|predict_linear)$/;
/** A longer range has two samples at every usual scrape interval. */
const SHORT_RANGE_MS = 5 * MINUTE_MS;
const VALUE_IN_TEMPLATE = /\{\{[^}]*(?:\$value|\.Value)\b/;
const CAUSES_MAX = 30;
const RULES_PER_CAUSE_MAX = 10;

export async function promqlAdvisories(
  tasks: readonly Pick<StoredTask, "id" | "script" | "vars">[],
  { clock, environment, probes, isLogQuery }: PromqlAdviceDeps,
): Promise<readonly string[]> {
  const slice = new TimeSlice(clock);
  const queries: TaskQuery[] = [];
  await slice.each(tasks, (task) => {
    for (const query of promQueriesOf(environment, task)) queries.push({ ...query, task: task.id });
  });
  if (queries.length === 0) return [];
  const parse = await loadPromParser();
  const parsed: Parsed[] = [];
  await slice.each(queries, (query) => {
    const expression = isLogQuery(query) ? undefined : parse(query.text);
    if (expression !== undefined) parsed.push({ ...query, expression });
  });
  const found = [
    ...queries.flatMap((query) => about(query, valueLabel(query))),
    ...parsed.flatMap((query) => about(query, labelMismatch(query.expression))),
  ];
  const blind: (readonly [task: string, cause: string])[] = [];
  const sourceOf = (one: Parsed): string =>
    JSON.stringify([one.cluster, one.params, one.headers, one.tenant, one.offsetMs]);
  for (const some of Map.groupBy(parsed, sourceOf).values()) {
    const count: Count = (expressions) => probes.countNow(some[0] as Parsed, expressions);
    const [empty, short] = await Promise.all([
      emptySelectors(some, count),
      shortRanges(some, count),
    ]);
    blind.push(...empty);
    found.push(...short);
  }
  return blind.length === 0 ? found : [blindAdvisory(blind), ...found];
}

function about({ task, line }: TaskQuery, problem: string | undefined): readonly string[] {
  return problem === undefined ? [] : [`task ${task}, line ${line}: ${problem}`];
}

function valueLabel({ labels }: TaskQuery): string | undefined {
  const [name] = labels.find(([, text]) => VALUE_IN_TEMPLATE.test(text)) ?? [];
  return (
    name &&
    `the label ${name} uses $value, so each change of it starts a new alert and restarts "for"; use an annotation`
  );
}

/** Returns the rules that need a selector without series, each with the reason. */
async function emptySelectors(queries: readonly Parsed[], count: Count) {
  const needs = queries.flatMap(({ task, expression, isOptional }) =>
    (isOptional ? [] : requiredSelectors(expression)).map((any) => ({
      task,
      selectors: any.map(withoutOutcomes),
    })),
  );
  const counts = await count(needs.flatMap(({ selectors }) => selectors.map(formatSelector)));
  const unmet = needs.filter(({ selectors }) =>
    selectors.every((one) => counts.get(formatSelector(one)) === 0),
  );
  const empty = unmet.map(({ task, selectors }) => [task, selectors[0] as Selector] as const);
  const parts = await count(empty.flatMap(([, one]) => narrowings(one).map(([text]) => text)));
  return empty.map(([task, selector]) => {
    const [, cause] = narrowings(selector).find(([text]) => parts.get(text) === 0) ?? [];
    return [task, cause ?? `no series matches ${formatSelector(selector)}`] as const;
  });
}

/** The metric alone and with each of its matchers, and what it means if that has no series. */
function narrowings(selector: Selector): readonly (readonly [text: string, cause: string])[] {
  const { metric, matchers } = selector;
  if (metric === "") return [];
  return [
    [formatSelector({ ...selector, matchers: [] }), `there is no metric ${metric}`],
    ...matchers.map(
      (one) =>
        [
          formatSelector({ ...selector, matchers: [one] }),
          `${one.text} excludes every series`,
        ] as const,
    ),
  ];
}

function blindAdvisory(blind: readonly (readonly [task: string, cause: string])[]): string {
  const total = new Set(blind.map(([task]) => task)).size;
  const causes = [...Map.groupBy(blind, ([, cause]) => cause)]
    .map(([cause, some]) => [cause, [...new Set(some.map(([task]) => task))]] as const)
    .sort(([, a], [, b]) => b.length - a.length)
    .map(([cause, tasks]) => `${shortened(tasks, RULES_PER_CAUSE_MAX, ", ")} (${cause})`);
  const who = total === 1 ? "1 rule has" : `${total} rules have`;
  return `${who} no data and cannot fire: ${shortened(causes, CAUSES_MAX, "; ")}`;
}

function shortened(items: readonly string[], max: number, separator: string): string {
  const more = items.length > max ? ` and ${items.length - max} more` : "";
  return items.slice(0, max).join(separator) + more;
}

/** A range is too short if no series has two samples in it, although samples keep coming. */
async function shortRanges(queries: readonly Parsed[], count: Count): Promise<readonly string[]> {
  const ranges = queries.flatMap((query) =>
    [...partsOf(query.expression)].flatMap((part) => {
      if (part.kind !== "call" || !NEEDS_TWO_SAMPLES.test(part.name)) return [];
      const [selector] = part.args;
      if (selector?.kind !== "selector" || selector.metric === "") return [];
      if ((rangeMsOf(selector) ?? Infinity) >= SHORT_RANGE_MS) return [];
      const enough = `count_over_time(${formatSelector(selector)}) >= 2`;
      const coming = `count_over_time(${formatSelector({ ...selector, range: "15m" })}) >= 3`;
      return { query, name: part.name, selector, enough, coming };
    }),
  );
  const counts = await count(ranges.map(({ enough }) => enough));
  const sparse = ranges.filter(({ enough }) => counts.get(enough) === 0);
  const longer = await count(sparse.map(({ coming }) => coming));
  return sparse
    .filter(({ coming }) => (longer.get(coming) ?? 0) > 0)
    .flatMap(({ query, name, selector: { metric, range } }) =>
      about(
        query,
        `${name}() needs two samples, and ${metric} has fewer in ${range}; use at least four scrape intervals`,
      ),
    );
}
