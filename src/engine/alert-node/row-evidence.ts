/**
 * Lets a missed or doubtful period raise an alert because of rows that it has, but never because of
 * rows that it lacks.
 *
 * The *baseline* is what the alert node gets for a period without any rows. A condition is backed by
 * rows if it holds for the period's data, but neither for the baseline, nor with its counts at zero
 * (`row-counts.ts`). Each operand of an `OR` counts as a condition of its own.
 */

import { FIRING_LEVELS, type Level, OK } from "#alert/level.ts";
import type { Group, GroupId } from "#model/group.ts";
import { Point } from "#model/point.ts";
import type { NodeDefinition } from "#tick/environment.ts";
import type { Expression } from "#tick/syntax/ast.ts";
import type { RowCounts } from "../batches/row-counts.ts";
import { Calls } from "../calls.ts";
import { type PointFilter, PointFilters } from "../filters/point-filters.ts";
import { CATCH_UP_PERIODS_MAX, CATCH_UP_ROUND_MS } from "../limits.ts";
import type { EngineServices } from "../ports.ts";
import type { BatchBegin } from "../receiver.ts";
import { readAlertOptions } from "./alert-options.ts";

/** What a result is, if it is not the complete present. */
export type Reading = "baseline" | "missed" | "doubtful";

/** How an alert node has to treat the result that it is processing. */
export interface Scrutiny {
  readonly reading: Reading;
  readonly evidence: RowEvidence;
}

interface RowEvidenceDeps {
  readonly node: NodeDefinition;
  readonly above: readonly NodeDefinition[];
  /** Of the queries above the node. */
  readonly counts: readonly RowCounts[];
  readonly services: EngineServices;
  /** Called when a doubtful result would have changed a level. */
  withheld(): void;
  /** Called when a missed period has a lower level than its conditions give. */
  unbacked(): void;
}

/** The default fields of the nodes that measure how long a condition has held. */
const STREAK_FIELDS: Readonly<Record<string, string>> = {
  stateCount: "state_count",
  stateDuration: "state_duration",
};

const OPERANDS_MAX = 64;

export class RowEvidence {
  readonly withheld: () => void;
  /** The conditions of each level. */
  readonly #conditions: readonly (readonly PointFilter[])[];
  readonly #unbacked: () => void;
  /** See `RowCounts`. */
  readonly #emptyValues: ReadonlyMap<string, number>;
  readonly #measures: ReadonlySet<string>;
  readonly #streakFields: ReadonlySet<string>;
  readonly #baseline = new Map<
    GroupId,
    { readonly ms: number; readonly points: readonly Point[] }
  >();
  #baselineMs = 0;
  /** The levels that doubtful results have raised, by the end of their period and by group. */
  readonly #raised = new Map<number, Map<GroupId, Level>>();

  constructor({ above, counts, node, services, unbacked, withheld }: RowEvidenceDeps) {
    const filters = new PointFilters(services);
    const levels = counts.some(({ selectsFew }) => selectsFew) ? [] : readAlertOptions(node).levels;
    this.withheld = withheld;
    this.#unbacked = unbacked;
    this.#conditions = levels.map((one) => operandsOf(one).map((each) => filters.take(each)));
    const namesOf = (defaults: Readonly<Record<string, string>>): readonly string[] =>
      above.flatMap(({ calls, type }) => {
        const name = defaults[type.method];
        return name === undefined ? [] : (new Calls(calls).string("as") ?? name);
      });
    const counted = namesOf({ count: "count", sum: "sum" });
    this.#emptyValues = new Map([
      ...counts.flatMap(({ emptyValues }) => [...emptyValues]),
      ...counted.map((name) => [name, 0] as const),
    ]);
    this.#measures = new Set(counts.flatMap(({ measures }) => measures));
    this.#streakFields = new Set(namesOf(STREAK_FIELDS));
  }

  recordBaseline(group: Group, { tmaxMs }: BatchBegin, points: readonly Point[]): void {
    // The baselines of other queries above the node may still be in use.
    for (const [id, { ms }] of tmaxMs === this.#baselineMs ? [] : this.#baseline)
      if (ms < tmaxMs - 2 * CATCH_UP_ROUND_MS) this.#baseline.delete(id);
    this.#baselineMs = tmaxMs;
    this.#baseline.set(group.id, { ms: tmaxMs, points });
  }

  /**
   * Limits the level of a batch to what its rows show. Returns `undefined` if the group must stay at
   * `current`. A period that is read again does not repeat what it has raised as the present.
   */
  limit(
    reading: Reading,
    batch: { group: Group; begin: BatchBegin; points: readonly Point[]; level: Level },
    current: Level,
  ): Level | undefined {
    const { begin, group, level: evaluated, points } = batch;
    const backed = evaluated === OK ? OK : this.#backedLevel(group, points);
    const level = backed < evaluated ? backed : evaluated;
    const raised = this.#raised.get(begin.tmaxMs);
    if (reading === "missed" && level < evaluated) this.#unbacked();
    if (reading === "missed") return level > (raised?.get(group.id) ?? OK) ? level : OK;
    if (evaluated !== current && (level < evaluated || level < current)) this.withheld();
    if (level < current || (level === OK && evaluated !== OK)) return undefined;
    if (level === OK) return level;
    this.#raised.set(begin.tmaxMs, (raised ?? new Map()).set(group.id, level));
    const [oldest = 0] = this.#raised.keys();
    if (this.#raised.size > CATCH_UP_PERIODS_MAX) this.#raised.delete(oldest);
    return level;
  }

  #backedLevel(group: Group, points: readonly Point[]): Level {
    const baseline = this.#baseline.get(group.id)?.points ?? [];
    const isBacked = (condition: PointFilter, point: Point): boolean =>
      holds(condition, point) &&
      !this.#withoutRows(condition, point, baseline).some((empty) => holds(condition, empty));
    const levels = FIRING_LEVELS.filter((level) =>
      this.#conditions[level]?.some((condition) => points.some((one) => isBacked(condition, one))),
    );
    return Math.max(OK, ...levels) as Level;
  }

  /** What a point would be if its period had no rows. */
  #withoutRows(condition: PointFilter, point: Point, baseline: readonly Point[]): readonly Point[] {
    const { references } = condition.lambda;
    const readsCount = references.some((name) => this.#emptyValues.has(name));
    // A rate that differs from the baseline's, or a count beside it that does, comes from rows.
    const isMeasured = !readsCount && references.some((name) => this.#measures.has(name));
    const hasRows = (empty: Point): boolean => {
      const without = empty.fields();
      return Object.entries(point.fields()).some(
        ([name, value]) =>
          (this.#measures.has(name) || this.#emptyValues.get(name) === 0) &&
          value !== (without[name] ?? 0),
      );
    };
    // The baseline is a single period, so a condition that holds in it has only just begun to hold.
    const streakOf = (name: string, value: unknown) =>
      this.#streakFields.has(name) && Number(value) >= 0 ? point.fields()[name] : undefined;
    const empties = baseline
      .filter((empty) => !(isMeasured && hasRows(empty)))
      .map((empty) => edited(empty, point, streakOf));
    // A group has no baseline, and a sum is NULL in it.
    const emptyOf = (name: string, value: unknown) =>
      typeof value === "number" ? this.#emptyValues.get(name) : undefined;
    return readsCount ? [...empties, edited(point, point, emptyOf)] : empties;
  }
}

/** Returns a copy of `point` at the time of `at`. A field for which `replace` returns nothing stays. */
function edited(
  { series, shape, values }: Point,
  at: Point,
  replace: (name: string, value: unknown) => Point["values"][number] | undefined,
): Point {
  const next = values.map((value, slot) => replace(shape.names[slot] ?? "", value) ?? value);
  return new Point(series, shape, next, at.timeMs, at.timeNs);
}

/** Multiplies `AND` out, so that `(a OR b) AND c` has the operands `a AND c` and `b AND c`. */
function operandsOf(condition: Expression | undefined): readonly Expression[] {
  if (condition === undefined) return [];
  if (condition.kind === "lambda") return operandsOf(condition.body);
  if (condition.kind !== "binary" || !["AND", "OR"].includes(condition.operator))
    return [condition];
  const [lefts, rights] = [operandsOf(condition.left), operandsOf(condition.right)];
  if (condition.operator === "OR") return [...lefts, ...rights];
  if (lefts.length * rights.length > OPERANDS_MAX) return [condition];
  return lefts.flatMap((left) => rights.map((right) => ({ ...condition, left, right })));
}

/** The alert node reports the errors of real points itself. */
function holds(condition: PointFilter, point: Point): boolean {
  try {
    return condition.test(point);
  } catch {
    return false;
  }
}
