/**
 * Decides which level a point has, given the group's current level.
 *
 * Levels are tried from CRITICAL down to the current one; if none holds, a reset expression of the current
 * level that is false keeps it; else the levels from the current one down are tried. An expression that
 * fails is logged and counts as not holding (a failing reset as passed). While the level is OK, a start expression that is false
 * keeps it; one that fails does not. State of the expressions is shared by
 * all groups.
 */

import type { Level } from "#alert/level.ts";
import { levelName } from "#alert/level.ts";
import type { Point } from "#model/point.ts";
import type { Expression } from "#tick/syntax/ast.ts";
import type { PointFilter } from "../filters/point-filters.ts";
import type { NodeContext } from "../node.ts";
import type { SavedPart } from "../snapshots/snapshot.ts";

/** Expressions by level number; index 0 (OK) is never set. */
export type LevelExpressions = readonly (Expression | undefined)[];

/** The script's expressions for levels. */
export interface JudgedBy {
  readonly levels: LevelExpressions;
  readonly resets: LevelExpressions;
  readonly startWhen: Expression | undefined;
}

/** Shared conditions remember nothing: one part does for all of them. */
const NOTHING_SAVED: SavedPart = { save: () => null, load: () => {}, isBlank: true };

function savedFilter(filter: PointFilter): SavedPart {
  if (filter.kept !== undefined) return NOTHING_SAVED;
  return { save: () => filter.save(), load: (saved) => filter.load(saved) };
}

const LEVELS: readonly Level[] = [0, 1, 2, 3];

export class AlertJudge {
  readonly #levels: readonly (PointFilter | undefined)[];
  readonly #resets: readonly (PointFilter | undefined)[];
  readonly #start: PointFilter | undefined;
  readonly #context: NodeContext;
  /** The only level there is, if its answers are shared. */
  readonly #sole: PointFilter | undefined;

  constructor({ levels, resets, startWhen }: JudgedBy, context: NodeContext) {
    this.#context = context;
    const compile = (expression: Expression | undefined): PointFilter | undefined => {
      if (expression === undefined) return undefined;
      const filter = context.filter(expression);
      context.saved(savedFilter(filter));
      return filter;
    };
    this.#levels = levels.map(compile);
    this.#resets = resets.map((reset, level) =>
      levels[level] === undefined ? undefined : compile(reset),
    );
    this.#start = compile(startWhen);
    const filters = this.#levels.filter((filter) => filter !== undefined);
    this.#sole = filters.length === 1 && filters[0]?.kept !== undefined ? filters[0] : undefined;
  }

  /**
   * Counts the leading points, of the first `count`, that certainly stay OK in groups that are OK. 0 also when that is not known.
   */
  calm(points: readonly Point[], count: number): number {
    let calm = count;
    for (let level = 3; level >= 1; level--) {
      const filter = this.#levels[level];
      if (filter !== undefined) calm = Math.min(calm, filter.misses?.(points, count) ?? 0);
    }
    return calm;
  }

  /**
   * Shows by seat (filter-cache.ts) whether the points of a run reach the node's only level, valid until the run ends.
   * `undefined` when there are several levels, or the points have no seats.
   */
  answers(points: readonly Point[], count: number): Uint8Array | undefined {
    return this.#sole?.answers(points, count);
  }

  levelOf(point: Point, current: Level): Level {
    const floor = current < 1 ? 1 : current;
    for (let level = 3; level >= floor; level--) {
      if (!this.#holds(level, point)) continue;
      return current === 0 && !this.#mayStart(point) ? 0 : (LEVELS[level] as Level);
    }
    if (current === 0) return 0;
    if (this.#staysBecauseOfReset(current, point)) return current;
    for (let level: number = current; level >= 1; level--) {
      if (this.#holds(level, point)) return LEVELS[level] as Level;
    }
    return 0;
  }

  #holds(level: number, point: Point): boolean {
    const filter = this.#levels[level];
    if (filter === undefined) return false;
    try {
      return filter.test(point);
    } catch (error) {
      this.#context.error("error evaluating expression for level", error, {
        level: levelName(LEVELS[level] as Level),
      });
      return false;
    }
  }

  #mayStart(point: Point): boolean {
    if (this.#start === undefined) return true;
    try {
      return this.#start.test(point);
    } catch (error) {
      this.#context.error("error evaluating when an alert may start", error);
      return true;
    }
  }

  #staysBecauseOfReset(current: Level, point: Point): boolean {
    const reset = this.#resets[current];
    if (reset === undefined) return false;
    try {
      return !reset.test(point);
    } catch (error) {
      this.#context.error("error evaluating reset expression for current level", error, {
        level: levelName(current),
      });
      return false;
    }
  }
}
