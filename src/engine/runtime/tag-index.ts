/**
 * Indexes the tasks of one measurement by their tag conditions.
 *
 * Tasks that require the same tags and values share a bucket, which is cached per series. The cost
 * of a point therefore depends only on the tasks that match. Skipped points still count as
 * received, through `points`. A point that would make the conditions fail, such as one with a
 * missing tag, goes to all tasks, because each must count the error.
 */

import type { Point } from "#model/point.ts";
import type { Series, SeriesOwner } from "#model/series.ts";
import type { Shape } from "#model/shape.ts";
import type { ForkTarget } from "./fork.ts";
import { type FieldNeeds, NO_FIELDS, unionOf } from "./projection.ts";
import type { TagCondition } from "./tag-condition.ts";
import { type TimedTask, TimedTasks } from "./time-triggered-tasks.ts";

/** Tasks that get the same points of a run. */
export interface TagBucket extends TimedTask {
  readonly points: Point[];
  count: number;
}

/** A running count of the points of a measurement. */
export interface PointTally {
  readonly points: number;
}

const NO_BUCKET = newBucket(false);
const ALL_BUCKETS = newBucket(false);
const NO_HOME: SeriesOwner = { slots: [] };

export class TagIndex implements PointTally {
  readonly measurement: string;
  points = 0;
  /** Keyed by the tag keys and numeric fields of the condition. */
  readonly #forms = new Map<string, TagForm>();
  #list: readonly TagForm[] = [];
  /** The union of the fields that the targets need. It never shrinks. */
  #needs: FieldNeeds = NO_FIELDS;
  readonly #timed = new TimedTasks();

  constructor(measurement: string) {
    this.measurement = measurement;
  }

  get isEmpty(): boolean {
    return this.#list.length === 0;
  }

  /** May include fields that only removed targets needed. */
  get needs(): FieldNeeds {
    return this.#needs;
  }

  /** Returns true if the target needs fields that no earlier target needed. */
  add(target: ForkTarget, condition: TagCondition): boolean {
    const key = formKey(target, condition);
    let form = this.#forms.get(key);
    if (form === undefined) {
      form = new TagForm(condition, target.waitsForTime === true);
      this.#forms.set(key, form);
      this.#list = [...this.#forms.values()];
    }
    const bucket = form.add(target, condition.values);
    if (bucket.isTimed) this.#timed.plan(bucket);
    const before = this.#needs;
    this.#needs = unionOf(before, target.fieldsOf(this.measurement));
    return this.#needs !== before;
  }

  remove(target: ForkTarget, condition: TagCondition): void {
    const key = formKey(target, condition);
    const form = this.#forms.get(key);
    if (form === undefined || !form.remove(target, condition.values)) return;
    this.#forms.delete(key);
    this.#list = [...this.#forms.values()];
  }

  /** Adds a point to the matching buckets. Buckets that were empty are appended to `busy`. */
  deal(point: Point, busy: TagBucket[]): void {
    this.points++;
    const forms = this.#list;
    for (let i = 0; i < forms.length; i++) {
      const form = forms[i] as TagForm;
      const bucket = form.bucketOf(point);
      if (bucket === NO_BUCKET) continue;
      if (bucket === ALL_BUCKETS) for (const each of form.buckets()) this.#put(point, each, busy);
      else this.#put(point, bucket, busy);
    }
    if (point.timeMs >= this.#timed.next) this.#timed.pushToDue(point, this.points);
  }

  #put(point: Point, bucket: TagBucket, busy: TagBucket[]): void {
    if (bucket.isTimed) {
      this.#timed.give(bucket, point, this.points);
      return;
    }
    if (bucket.count === 0) busy.push(bucket);
    bucket.points[bucket.count++] = point;
  }
}

function newBucket(isTimed: boolean): TagBucket {
  return { targets: new Set(), points: [], count: 0, isTimed, due: undefined, given: 0 };
}

function formKey({ waitsForTime }: ForkTarget, { tags, numbers }: TagCondition): string {
  return JSON.stringify([tags, numbers, waitsForTime === true]);
}

/** The conditions that differ only in their tag values. */
class TagForm {
  readonly #tags: readonly string[];
  readonly #numbers: readonly string[];
  readonly #isTimed: boolean;
  readonly #buckets = new Map<string, TagBucket>();
  /**
   * Caches the bucket for each series of `#home`, by series index. An entry is valid if its
   * generation in `#rounds` equals `#found`, or `#missed` for a series without a bucket. Adding a
   * bucket invalidates only the latter.
   */
  #home: SeriesOwner = NO_HOME;
  #places: (TagBucket | undefined)[] = [];
  #rounds: number[] = [];
  #found = 1;
  #missed = 2;
  /** The fields and tags of the last point, and whether conditions can evaluate such points. */
  #shape: Shape | undefined;
  #tagKeys: readonly string[] = [];
  #isPlain = false;

  constructor({ tags, numbers }: TagCondition, isTimed: boolean) {
    this.#tags = tags;
    this.#numbers = numbers;
    this.#isTimed = isTimed;
  }

  buckets(): Iterable<TagBucket> {
    return this.#buckets.values();
  }

  add(target: ForkTarget, values: readonly string[]): TagBucket {
    const key = keyOf(values);
    let bucket = this.#buckets.get(key);
    if (bucket === undefined) {
      bucket = newBucket(this.#isTimed);
      this.#buckets.set(key, bucket);
      this.#missed++;
    }
    bucket.targets.add(target);
    return bucket;
  }

  /** Returns true if no targets are left. */
  remove(target: ForkTarget, values: readonly string[]): boolean {
    const key = keyOf(values);
    const bucket = this.#buckets.get(key);
    bucket?.targets.delete(target);
    if (bucket?.targets.size === 0) {
      this.#buckets.delete(key);
      this.#found = this.#missed + 1;
      this.#missed = this.#found + 1;
    }
    return this.#buckets.size === 0;
  }

  bucketOf({ shape, series }: Point): TagBucket {
    if (shape !== this.#shape || series.tagKeys !== this.#tagKeys) {
      this.#shape = shape;
      this.#tagKeys = series.tagKeys;
      this.#isPlain = this.#canEvaluate(shape, series.tagKeys);
    }
    if (!this.#isPlain) return ALL_BUCKETS;
    const { home, index } = series;
    if (home === undefined) return this.#find(series);
    if (home !== this.#home) {
      this.#home = home;
      this.#places = [];
      this.#rounds = [];
    }
    const round = this.#rounds[index];
    if (round === this.#found || round === this.#missed) return this.#places[index] as TagBucket;
    while (this.#places.length < index) {
      this.#places.push(undefined);
      this.#rounds.push(0);
    }
    const bucket = this.#find(series);
    this.#places[index] = bucket;
    this.#rounds[index] = bucket === NO_BUCKET ? this.#missed : this.#found;
    return bucket;
  }

  #canEvaluate(shape: Shape, tagKeys: readonly string[]): boolean {
    return (
      this.#tags.every((tag) => tagKeys.includes(tag)) &&
      this.#numbers.every((name) =>
        ["int", "float"].includes(shape.types[shape.slot(name)] ?? ""),
      ) &&
      tagKeys.every((key) => shape.slot(key) < 0)
    );
  }

  #find(series: Series): TagBucket {
    const values = this.#tags.map((tag) => series.tag(tag) ?? "");
    return this.#buckets.get(keyOf(values)) ?? NO_BUCKET;
  }
}

function keyOf(values: readonly string[]): string {
  return values.length === 1 ? (values[0] as string) : JSON.stringify(values);
}
