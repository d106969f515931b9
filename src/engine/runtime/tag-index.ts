/**
 * The tasks of one measurement that choose their points by tags, found by the tags of a point's series.
 *
 * Tasks that ask for the same tags and values share a lane; the lane of a series is looked up once and remembered by the series'
 * place. So a point costs only the tasks that get it, however many others there are. Points that a task does not get still count
 * as received: `points` counts all of them, and each task subtracts those that it got. A point that the conditions cannot judge
 * (a tag or number is missing, a field is named like a tag) goes to all, since each of them counts an error.
 */

import type { Point } from "#model/point.ts";
import type { Series, SeriesOwner } from "#model/series.ts";
import type { Shape } from "#model/shape.ts";
import type { ForkTarget } from "./fork.ts";
import { type FieldNeeds, NO_FIELDS, unionOf } from "./projection.ts";
import type { TagCondition } from "./tag-condition.ts";
import { type TimedLane, TimedLanes } from "./time-triggered-tasks.ts";

/** Tasks that get the same points of a run. */
export interface TagLane extends TimedLane {
  readonly points: Point[];
  count: number;
}

/** A running count of the points of a measurement. */
export interface PointTally {
  readonly points: number;
}

const NOBODY = newLane(false);
const EVERYBODY = newLane(false);
const NO_HOME: SeriesOwner = { slots: [] };

export class TagIndex implements PointTally {
  readonly measurement: string;
  points = 0;
  /** By tags and numbers: conditions of one form. */
  readonly #forms = new Map<string, TagForm>();
  #list: readonly TagForm[] = [];
  /** Of all targets together; grows only, until the last one leaves. */
  #needs: FieldNeeds = NO_FIELDS;
  readonly #timed = new TimedLanes();

  constructor(measurement: string) {
    this.measurement = measurement;
  }

  get isEmpty(): boolean {
    return this.#list.length === 0;
  }

  /** The fields that they look at, and some that others did. */
  get needs(): FieldNeeds {
    return this.#needs;
  }

  /** True when more fields are needed than before. */
  add(target: ForkTarget, condition: TagCondition): boolean {
    const key = formKey(target, condition);
    let form = this.#forms.get(key);
    if (form === undefined) {
      form = new TagForm(condition, target.waitsForTime === true);
      this.#forms.set(key, form);
      this.#list = [...this.#forms.values()];
    }
    const lane = form.add(target, condition.values);
    if (lane.isTimed) this.#timed.plan(lane);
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

  /** Puts a point into the lanes of those that want it; lanes that had none before go to `busy`. */
  deal(point: Point, busy: TagLane[]): void {
    this.points++;
    const forms = this.#list;
    for (let i = 0; i < forms.length; i++) {
      const form = forms[i] as TagForm;
      const lane = form.laneOf(point);
      if (lane === NOBODY) continue;
      if (lane === EVERYBODY) for (const each of form.lanes()) this.#put(point, each, busy);
      else this.#put(point, lane, busy);
    }
    if (point.timeMs >= this.#timed.next) this.#timed.tell(point, this.points);
  }

  #put(point: Point, lane: TagLane, busy: TagLane[]): void {
    if (lane.isTimed) {
      this.#timed.give(lane, point, this.points);
      return;
    }
    if (lane.count === 0) busy.push(lane);
    lane.points[lane.count++] = point;
  }
}

function newLane(isTimed: boolean): TagLane {
  return { targets: new Set(), points: [], count: 0, isTimed, due: undefined, given: 0 };
}

function formKey({ waitsForTime }: ForkTarget, { tags, numbers }: TagCondition): string {
  return JSON.stringify([tags, numbers, waitsForTime === true]);
}

/** Conditions that differ in the values of their tags alone. */
class TagForm {
  readonly #tags: readonly string[];
  readonly #numbers: readonly string[];
  readonly #isTimed: boolean;
  readonly #lanes = new Map<string, TagLane>();
  /**
   * Lanes of the series of `#home` by place, good where `#rounds` has the number of `#found`, or of `#missed` for those that
   * nobody wants: of these alone a new lane may change something.
   */
  #home: SeriesOwner = NO_HOME;
  #places: (TagLane | undefined)[] = [];
  #rounds: number[] = [];
  #found = 1;
  #missed = 2;
  /** The fields and tags of the last point, and whether conditions can judge such points. */
  #shape: Shape | undefined;
  #tagKeys: readonly string[] = [];
  #isPlain = false;

  constructor({ tags, numbers }: TagCondition, isTimed: boolean) {
    this.#tags = tags;
    this.#numbers = numbers;
    this.#isTimed = isTimed;
  }

  lanes(): Iterable<TagLane> {
    return this.#lanes.values();
  }

  add(target: ForkTarget, values: readonly string[]): TagLane {
    const key = keyOf(values);
    let lane = this.#lanes.get(key);
    if (lane === undefined) {
      lane = newLane(this.#isTimed);
      this.#lanes.set(key, lane);
      this.#missed++;
    }
    lane.targets.add(target);
    return lane;
  }

  /** True when nobody is left. */
  remove(target: ForkTarget, values: readonly string[]): boolean {
    const key = keyOf(values);
    const lane = this.#lanes.get(key);
    lane?.targets.delete(target);
    if (lane?.targets.size === 0) {
      this.#lanes.delete(key);
      this.#found = this.#missed + 1;
      this.#missed = this.#found + 1;
    }
    return this.#lanes.size === 0;
  }

  laneOf({ shape, series }: Point): TagLane {
    if (shape !== this.#shape || series.tagKeys !== this.#tagKeys) {
      this.#shape = shape;
      this.#tagKeys = series.tagKeys;
      this.#isPlain = this.#canJudge(shape, series.tagKeys);
    }
    if (!this.#isPlain) return EVERYBODY;
    const { home, index } = series;
    if (home === undefined) return this.#find(series);
    if (home !== this.#home) {
      this.#home = home;
      this.#places = [];
      this.#rounds = [];
    }
    const round = this.#rounds[index];
    if (round === this.#found || round === this.#missed) return this.#places[index] as TagLane;
    while (this.#places.length < index) {
      this.#places.push(undefined);
      this.#rounds.push(0);
    }
    const lane = this.#find(series);
    this.#places[index] = lane;
    this.#rounds[index] = lane === NOBODY ? this.#missed : this.#found;
    return lane;
  }

  #canJudge(shape: Shape, tagKeys: readonly string[]): boolean {
    return (
      this.#tags.every((tag) => tagKeys.includes(tag)) &&
      this.#numbers.every((name) =>
        ["int", "float"].includes(shape.types[shape.slot(name)] ?? ""),
      ) &&
      tagKeys.every((key) => shape.slot(key) < 0)
    );
  }

  #find(series: Series): TagLane {
    const values = this.#tags.map((tag) => series.tag(tag) ?? "");
    return this.#lanes.get(keyOf(values)) ?? NOBODY;
  }
}

function keyOf(values: readonly string[]): string {
  return values.length === 1 ? (values[0] as string) : JSON.stringify(values);
}
