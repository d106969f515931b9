/**
 * The shared implementation of `stateCount` and `stateDuration`, which add a field that says how
 * long a predicate has been true for a group.
 *
 * A point that cannot be evaluated is dropped and counted, and does not change the state. The count
 * or duration restarts with each batch, but stateful functions in the predicate do not.
 */

import type { Group } from "#model/group.ts";
import type { Point } from "#model/point.ts";
import type { FieldType, FieldValue } from "#model/shape.ts";
import type { Expression } from "#tick/syntax/ast.ts";
import { GroupLambda } from "../groups/group-lambdas.ts";
import type { GroupState } from "../groups/group-state.ts";
import type { NodeContext } from "../node.ts";
import { type BatchBegin, ImmediateNode } from "../receiver.ts";
import { savedList, savedNumber } from "../snapshots/snapshot.ts";
import { FieldWriter } from "./field-writer.ts";

export interface StateTrackerOptions<S> {
  readonly predicate: Expression;
  readonly as: string;
  readonly type: FieldType;
  fresh(): S;
  /** Serializes and restores the state. */
  save(state: S): readonly number[];
  load(saved: readonly number[]): S;
  /** Returns the field's value for a point, depending on whether the predicate is true. */
  track(state: S, inState: boolean, point: Point): FieldValue;
}

export class StateTracker<S> extends ImmediateNode {
  readonly #options: StateTrackerOptions<S>;
  readonly #context: NodeContext;
  readonly #states: GroupState<S>;
  readonly #predicate: GroupLambda;
  readonly #writer: FieldWriter;

  constructor(options: StateTrackerOptions<S>, context: NodeContext) {
    super(context.out);
    this.#options = options;
    this.#context = context;
    this.#states = context.groupState({
      save: (state) => options.save(state),
      load: (saved) => options.load(savedList(saved).map(savedNumber)),
    });
    this.#predicate = new GroupLambda(options.predicate, context);
    this.#writer = new FieldWriter(options.as, options.type);
  }

  override point(group: Group, point: Point): void {
    const tracked = this.#track(group, point);
    if (tracked !== undefined) this.out.point(group, tracked);
    else this.progress(group, point.timeMs, point.timeNs);
  }

  override beginBatch(group: Group, begin: BatchBegin): void {
    this.#states.set(group, this.#options.fresh());
    this.out.beginBatch(group, begin);
  }

  override batchPoint(group: Group, point: Point): void {
    const tracked = this.#track(group, point);
    if (tracked !== undefined) this.out.batchPoint(group, tracked);
  }

  override deleteGroup(group: Group): void {
    this.#states.delete(group);
    this.#predicate.delete(group);
    this.out.deleteGroup(group);
  }

  #track(group: Group, point: Point): Point | undefined {
    let inState: boolean;
    try {
      inState = this.#predicate.test(group, point);
    } catch (error) {
      this.#context.error("error while evaluating expression", error);
      return undefined;
    }
    const state = this.#states.get(group) ?? this.#states.set(group, this.#options.fresh());
    return this.#writer.write(point, this.#options.track(state, inState, point));
  }
}
