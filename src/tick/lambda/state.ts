/**
 * The state of an expression between evaluations.
 *
 * A node creates one root state per lambda, and calls `forGroup()` if each group needs its own. A
 * lambda var that is nested in another lambda has separate state, shared by all groups of the same
 * root.
 */

import type { Shape } from "#model/shape.ts";
import type { CallContext } from "../functions/spec.ts";
import { freshContext } from "../functions/state.ts";
import type { Binding } from "./binding.ts";
import type { LambdaType } from "./value.ts";

export class LambdaState {
  /** The context for the expression's own function calls. */
  readonly context: CallContext;
  /** The contexts of nested lambdas, in source order. */
  readonly nested: readonly CallContext[];
  /** Type of the last result. */
  resultType: LambdaType = "missing";
  /**
   * The previous point's binding, with the shape and tag keys that it applies to. It is tried first
   * for the next point.
   */
  bound: Binding | undefined;
  shape: Shape | undefined;
  tagKeys: readonly string[] | undefined;

  constructor(context: CallContext, nested: readonly CallContext[]) {
    this.context = context;
    this.nested = nested;
  }

  /** Creates fresh state for another group. Nested lambdas keep their shared state. */
  forGroup(): LambdaState {
    return new LambdaState(freshContext(this.context.services), this.nested);
  }

  /**
   * Serializes the state for a snapshot. Shared nested state is included in every group's result.
   */
  save(): unknown {
    return {
      own: this.context.state.save(),
      nested: this.nested.map(({ state }) => state.save()),
    };
  }

  /**
   * Restores the result of `save`. Returns false if it does not match, in which case it may be
   * partly applied.
   */
  load(saved: unknown): boolean {
    if (typeof saved !== "object" || saved === null) return false;
    const { own, nested } = saved as { own?: unknown; nested?: unknown };
    if (!Array.isArray(nested) || nested.length !== this.nested.length) return false;
    const loaded = this.nested.map(({ state }, i) => state.load(nested[i]));
    return this.context.state.load(own) && loaded.every(Boolean);
  }
}
