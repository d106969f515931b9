/**
 * Emits the point that a selector function chooses from each bucket, with all its tags and fields.
 */

import type { Group } from "#model/group.ts";
import { Point } from "#model/point.ts";
import type { Selection, Selector } from "../influxql/function.ts";
import type { NodeContext } from "../node.ts";
import { FieldRenamer } from "../points/field-renamer.ts";
import { type Bucket, BucketNode } from "./bucket-node.ts";
import type { FunctionCall } from "./function-call.ts";
import { OwnSeries } from "./own-series.ts";

export class SelectorNode extends BucketNode<Selection> {
  readonly #keepsTime: boolean;
  readonly #series: OwnSeries;
  readonly #renamer: FieldRenamer;

  constructor(fn: Selector, call: FunctionCall, context: NodeContext) {
    super(fn, call, context);
    this.#keepsTime = call.usePointTimes;
    this.#series = new OwnSeries(context.seriesSlot());
    this.#renamer = new FieldRenamer(call.field, call.as);
  }

  protected override emit(group: Group, bucket: Bucket<Selection>): void {
    const selected = bucket.reduction?.selected();
    if (selected === undefined) return;
    const series = this.#series.of(selected.series, bucket.name);
    const { shape, values } = this.#renamer.rename(selected);
    const ms = this.#keepsTime ? selected.timeMs : bucket.ms;
    const ns = this.#keepsTime ? selected.timeNs : bucket.ns;
    this.out.point(group, new Point(series, shape, values, ms, ns));
  }
}
