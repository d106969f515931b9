/**
 * A threshold rule: a field compared with numbers, optionally for some duration, and when to
 * notify.
 *
 * The types match the API. `RuleEvaluator` gives the same results as the engine, so the web UI can
 * count notifications while a threshold is dragged.
 */

import { LEVEL_NAMES, type Level, type LevelName, OK } from "#alert/level.ts";

export type Operator = ">" | ">=" | "<" | "<=";

/** The wording of each operator before a number. */
export const OPERATOR_WORDS: Readonly<Record<Operator, string>> = {
  ">": "above",
  ">=": "from",
  "<": "below",
  "<=": "up to",
};

/** UTF-16 indices in the script, or the name of a var whose value comes from outside. */
export type NumberPosition =
  | { readonly from: number; readonly to: number }
  | { readonly var: string };

export interface Threshold {
  readonly operator: Operator;
  readonly value: number;
  /** Where the number can be edited, or null if it is not in the script. */
  readonly place: NumberPosition | null;
}

export interface LevelThreshold extends Threshold {
  readonly level: Exclude<LevelName, "OK">;
}

/**
 * A threshold that must be exceeded continuously. The levels then apply to how long it has been
 * exceeded.
 */
export interface Held extends Threshold {
  readonly counts: "time" | "points";
  /** Length of one time unit, or 0 if points are counted. */
  readonly "unit-ms": number;
}

export interface Rule {
  /** Empty when no field is compared with a number. */
  readonly field: string;
  readonly levels: readonly LevelThreshold[];
  readonly held: Held | null;
  /** If true, only level changes cause notifications. Otherwise every non-OK point does too. */
  readonly "changes-only": boolean;
  /**
   * With `changes-only`: the interval at which an unchanged level is notified again. Null means
   * never.
   */
  readonly "repeats-ms": number | null;
}

type Test = (value: number) => boolean;

function testOf({ operator, value }: Threshold): Test {
  switch (operator) {
    case ">":
      return (x) => x > value;
    case ">=":
      return (x) => x >= value;
    case "<":
      return (x) => x < value;
    case "<=":
      return (x) => x <= value;
  }
}

export function crosses(value: number, threshold: Threshold): boolean {
  return testOf(threshold)(value);
}

/** The thresholds of the rule's field. With `held`, its levels are durations and `level` is used. */
export function valueThresholds(
  { held, levels }: Pick<Rule, "held" | "levels">,
  level: LevelName,
): readonly (Threshold & { readonly level: LevelName })[] {
  return held === null ? levels : [{ ...held, level }];
}

/** Evaluates the points of one group, one at a time. */
export class RuleEvaluator {
  /** The level that the last point reached. */
  level: Level = OK;
  /** Sorted from most to least severe. */
  readonly #levels: readonly { readonly level: Level; readonly test: Test }[];
  readonly #measure: (at: number, value: number) => number;
  readonly #notifiesEachPoint: boolean;
  readonly #repeatsMs: number;
  #notifiedAt = Number.NEGATIVE_INFINITY;

  constructor({ levels, held, "changes-only": changesOnly, "repeats-ms": repeatsMs }: Rule) {
    this.#levels = levels
      .map((one) => ({ level: LEVEL_NAMES.indexOf(one.level) as Level, test: testOf(one) }))
      .sort((a, b) => b.level - a.level);
    this.#measure = held === null ? (_at, value) => value : heldFor(held);
    this.#notifiesEachPoint = !changesOnly;
    this.#repeatsMs = repeatsMs ?? Number.POSITIVE_INFINITY;
  }

  /** Returns true if this point causes a notification. `at` is in ms. */
  notifies(at: number, value: number): boolean {
    const measured = this.#measure(at, value);
    const before = this.level;
    this.level = this.#levels.find(({ test }) => test(measured))?.level ?? OK;
    if (this.level === before) {
      const isDue = this.#notifiesEachPoint || at - this.#notifiedAt >= this.#repeatsMs;
      if (this.level === OK || !isDue) return false;
    }
    this.#notifiedAt = Math.max(this.#notifiedAt, at);
    return true;
  }
}

/**
 * Returns how long the threshold has been exceeded, in time units or points, or -1 if it is not
 * exceeded.
 */
function heldFor(held: Held): (at: number, value: number) => number {
  const holds = testOf(held);
  const unit = held["unit-ms"];
  let since: number | undefined;
  let count = 0;
  return (at, value) => {
    if (!holds(value)) {
      since = undefined;
      count = 0;
      return -1;
    }
    since ??= at;
    count++;
    return held.counts === "points" ? count : Math.max(0, at - since) / unit;
  };
}
