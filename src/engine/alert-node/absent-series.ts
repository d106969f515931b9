/**
 * Finds alerts that are over because an answer lacks their series: PromQL with a condition, `… > 0.05`, ends them so.
 *
 * Only groups that are not simply OK are remembered here, with their last data, which their recovery repeats. After a start the
 * topics list the alerts that were open, since their series may have gone meanwhile.
 */

import { type EventState, toldTimeOf } from "#alert/event.ts";
import { OK } from "#alert/level.ts";
import { compareBytes } from "#lib/formats/json.ts";
import { Group } from "#model/group.ts";
import { Point } from "#model/point.ts";
import { rowOfPoint } from "#model/result.ts";
import { makeSeries, type Series } from "#model/series.ts";
import { internShape } from "#model/shape.ts";
import type { NodeDefinition } from "#tick/environment.ts";
import { argument, Calls } from "../calls.ts";
import type { NodeContext } from "../node.ts";
import type { ActiveAlert } from "../prometheus/rule-report.ts";
import type { AlertEvents, Occurrence } from "./alert-events.ts";
import { AlertGroup } from "./alert-history.ts";

/** The earlier notification. */
type Before = Pick<EventState, "message" | "level">;

interface Last {
  readonly name: string;
  readonly series: Series;
  readonly point: Point;
  /** Where what the data said is not known any more. */
  readonly before?: Before | undefined;
  /** In the answer that is under way. */
  isThere: boolean;
}

/** A query whose answers end alerts by leaving out their series. */
interface Question {
  readonly byName: boolean;
  /** Words of the question, among them the names of its metrics. */
  readonly names: readonly string[];
}

/** Of series that have no name. */
const NAMELESS = "prometheus";
const NO_FIELDS = internShape([], []);

export class AbsentSeries {
  readonly #question: Question;
  readonly #events: AlertEvents;
  readonly #task: string;
  readonly #known = new Map<AlertGroup, Last>();
  /** The topics were asked what is open. */
  #hasAsked = false;

  private constructor(question: Question, events: AlertEvents, task: string) {
    this.#task = task;
    this.#question = question;
    this.#events = events;
  }

  /** `undefined` without a `queryProm` above the node: other answers do not show which alerts are over. */
  static of({ task, definition }: NodeContext, events: AlertEvents): AbsentSeries | undefined {
    const question = task.type === "batch" ? questionAbove(definition) : undefined;
    return question && new AbsentSeries(question, events, task.id);
  }

  /** Data of a group has come. */
  saw(known: AlertGroup, name: string, series: Series, point: Point): void {
    this.#known.set(known, { name, series, point, isThere: true });
  }

  /** Takes up a group from before a start, whose last data is not known any more. */
  loaded(known: AlertGroup, before: Before | undefined): void {
    const { name, series } = known.group;
    const point = new Point(series, NO_FIELDS, [], known.lastMs, known.lastNs);
    this.#known.set(known, { name, series, point, before, isThere: false });
  }

  /** It has come, though nothing is left in it. */
  stays(known: AlertGroup): void {
    const last = this.#known.get(known);
    if (last !== undefined) last.isThere = true;
  }

  forget(known: AlertGroup): void {
    this.#known.delete(known);
  }

  /** Alerts that a whole answer lacks. Those that are over by themselves are forgotten. */
  missing(): readonly AlertGroup[] {
    if (!this.#hasAsked) this.#ask();
    const missing: AlertGroup[] = [];
    for (const [known, last] of this.#known) {
      const isOver = known.level === OK && known.told === undefined && known.hold?.isIdle !== false;
      if (isOver) this.#known.delete(known);
      else if (!last.isThere) missing.push(known);
      last.isThere = false;
    }
    return missing;
  }

  /** Groups that are not simply OK, and perhaps some that are. */
  groups(): readonly AlertGroup[] {
    return [...this.#known.keys()];
  }

  /** Alerts that are open, or wait until their time is up. */
  active(): readonly ActiveAlert[] {
    return [...this.#known].flatMap(([known, { series, point }]) => {
      const { level, hold, firstMs, firstNs } = known;
      if (level === OK && hold?.isIdle !== false) return [];
      const since = hold?.since ?? { ms: firstMs, ns: firstNs };
      return [{ tags: series.tags(), fields: point.fields(), level, since }];
    });
  }

  /** The last data of a group, with this time. */
  occurrence(known: AlertGroup, ms: number, ns: number): Occurrence | undefined {
    const last = this.#known.get(known);
    if (last === undefined) return undefined;
    const { name, series, before } = last;
    const { shape, values } = last.point;
    const point = new Point(last.point.series, shape, values, ms, ns);
    return { name, series, point, before, rows: () => [rowOfPoint(point)] };
  }

  #ask(): void {
    this.#hasAsked = true;
    const { own, named } = this.#events.open();
    if (own.length === 0 && named.length === 0) return;
    const seen = new Set([...this.#known].map(([known, last]) => this.#events.idOf(known, last)));
    for (const state of own) if (!seen.has(state.id)) this.#takeUp(state, true);
    for (const state of named) if (!seen.has(state.id)) this.#takeUp(state, false);
  }

  /** Other tasks have alerts in a topic that has a name; earlier releases did not store which task raised them. */
  #takeUp(state: EventState, isOwn: boolean): void {
    const { tags, task = this.#task } = state;
    if (tags === undefined || task !== this.#task) return;
    const { byName, names } = this.#question;
    const tagNames = Object.keys(tags).sort(compareBytes);
    const tagValues = tagNames.map((key) => tags[key] ?? "");
    const groups = names.map((name) => new Group(name, { byName, tagNames }, tagValues));
    const called = groups.find((group) => this.#events.idIn(group, tags) === state.id);
    const group = called ?? (isOwn ? groups[0] : undefined);
    if (group === undefined) return;
    const { ms, ns } = toldTimeOf(state);
    const series = makeSeries("", "", group.name, tags);
    const known = new AlertGroup(group, 0, ms, ns);
    known.takeUp(state);
    known.id = state.id;
    known.idSeries = series;
    const point = new Point(series, NO_FIELDS, [], ms, ns);
    this.#known.set(known, { name: group.name, series, point, before: state, isThere: false });
  }
}

function questionAbove(definition: NodeDefinition): Question | undefined {
  for (const parent of definition.parents) {
    const { type, args, calls } = parent;
    if (type.method !== "queryProm") {
      const above = questionAbove(parent);
      if (above !== undefined) return above;
      continue;
    }
    const words = argument(args, 0, "string").value.match(/[a-zA-Z_:][\w:]*/g) ?? [];
    const byName = new Calls(calls).flag("groupByMeasurement");
    return { byName, names: [...new Set([NAMELESS, ...words])] };
  }
  return undefined;
}
