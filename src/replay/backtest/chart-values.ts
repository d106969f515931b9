/** Chooses what a chart shows: the value that raised each alert and its thresholds, or nothing. */

import { dataTimeOf, type RaisedEvent } from "#alert/event.ts";
import { LEVEL_NAMES, type Level, levelName } from "#alert/level.ts";
import type { Chart } from "#alert/message/chart.ts";
import type { BacktestAlert, BacktestSeries } from "#api/backtests.ts";
import { crosses, valueThresholds } from "#api/rule-terms.ts";
import type { Comparison } from "#domain/languages/promql.ts";
import { MINUTE_MS } from "#lib/time-units.ts";
import { downsample, type Values } from "./downsample.ts";
import { CHART_VALUES_MAX } from "./limits.ts";

export interface History {
  readonly alerts: readonly BacktestAlert[];
  /** Set if the task's PromQL has the condition. */
  readonly condition?: Comparison | undefined;
}

export function chartFrom(
  { alerts, condition }: History,
  events: readonly RaisedEvent[],
): Chart | undefined {
  const [first] = events;
  const node = alerts.length === 1 ? alerts[0] : alerts.find((one) => groupOf(one, first));
  if (node === undefined || first === undefined) return undefined;
  const thresholds = valueThresholds(node, levelName(first.level));
  // Another field, or missing data, may have raised an alert while this one looks healthy.
  const isCause = (event: RaisedEvent, { values }: Values): boolean => {
    const value = hasFields(event) ? event.fields[node.field] : values.at(-1);
    const own = valueThresholds(node, levelName(event.level)).filter(
      ({ level }) => level === levelName(event.level),
    );
    return condition !== undefined || own.some((one) => crosses(Number(value), one));
  };
  const lines = new Map<BacktestSeries, Values>();
  for (const event of events) {
    const series = seriesOf(node, event);
    const values = series && withOwnValue(series, event, node.field);
    if (series && values && values.times.length > 1 && isCause(event, values))
      lines.set(series, values);
  }
  const shown = [...lines.keys()];
  if (shown[0] === undefined) return undefined;
  return {
    name: condition?.query ?? ((node.field === "value" && shown[0].name) || node.field),
    series: [...lines].map(([series, values]) => ({
      label: labelOf(series, shown),
      ...downsample(values, CHART_VALUES_MAX / Math.sqrt(lines.size)),
    })),
    thresholds: (condition ? [{ ...condition, level: levelName(first.level) }] : thresholds)
      .filter(({ operator }) => /^[<>]/.test(operator))
      .map(({ level, operator, value }) => ({
        level: LEVEL_NAMES.indexOf(level) as Level,
        value,
        isLowerBound: operator[0] === "<",
      })),
  };
}

/** An event that was rebuilt from its alert's state has none. */
export const hasFields = ({ fields }: RaisedEvent): boolean => Object.keys(fields).length > 0;

/** The values of the tags that tell the series from the others. */
function labelOf({ tags }: BacktestSeries, all: readonly BacktestSeries[]): string {
  return Object.entries(tags)
    .filter(([tag, value]) => all.some((other) => other.tags[tag] !== value))
    .map(([, value]) => value)
    .join(" ");
}

function groupOf({ events }: BacktestAlert, event: RaisedEvent | undefined): string | undefined {
  return events.find(({ id }) => id === event?.id)?.group;
}

/** The backtest lacks the alert if the database has yet to store the point that raised it. */
function seriesOf(node: BacktestAlert, event: RaisedEvent): BacktestSeries | undefined {
  const group = groupOf(node, event);
  return node.series.find(({ group: own, tags }) =>
    group === undefined
      ? Object.entries(tags).every(([name, value]) => event.tags[name] === value)
      : own === group,
  );
}

/** The database may lack the point, and the windows of a backtest may have another phase. */
function withOwnValue({ times, values }: Values, event: RaisedEvent, field: string): Values {
  const [ms, value] = [dataTimeOf(event).ms, Number(event.fields[field])];
  // A wrong timestamp would squeeze the other values into a corner.
  const isNear = ms >= (times[0] ?? ms) && ms - (times.at(-1) ?? ms) < 30 * MINUTE_MS;
  if (!isNear || !Number.isFinite(value)) return { times, values };
  const index = times.findLastIndex((time) => time < ms) + 1;
  const replaced = times[index] === ms ? 1 : 0;
  return {
    times: times.toSpliced(index, replaced, ms),
    values: values.toSpliced(index, replaced, value),
  };
}
