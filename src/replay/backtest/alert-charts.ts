/**
 * Finds the values for the charts in notifications. Like the incident's page, it runs a backtest of
 * the alert's task. Above the rate limits, a notification gets no chart.
 */

import { type AlertEvent, dataTimeOf } from "#alert/event.ts";
import { LEVEL_NAMES, type Level } from "#alert/level.ts";
import type { Chart, ChartSource, ChartThreshold } from "#alert/message/chart.ts";
import type {
  BacktestAlert,
  BacktestBody,
  BacktestReport,
  BacktestSeries,
} from "#api/backtests.ts";
import { withTimeout } from "#clients/http.ts";
import type { Clock } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import type { Comparison } from "#lib/formats/promql.ts";
import type { Log } from "#lib/log.ts";
import { formatTime } from "#lib/time.ts";
import { MINUTE_MS } from "#lib/time-units.ts";
import type { Language } from "#tasks/ports.ts";
import type { StoredTask } from "#tasks/task-store.ts";
import type { BacktestService } from "./backtest-service.ts";
import { chartScriptOf } from "./chart-script.ts";
import { downsample, type Values } from "./downsample.ts";
import {
  CHART_BACKOFF_MS,
  CHART_BACKTESTS_MAX,
  CHART_MS_MAX,
  CHART_SERIES_MAX,
  CHART_SHARED_MS,
  CHART_VALUES_MAX,
  CHARTS_MAX,
} from "./limits.ts";

export interface AlertChartsDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly language: Pick<Language, "evaluate" | "parseVars">;
  readonly backtests: Pick<BacktestService, "run">;
  task(id: string): StoredTask | undefined;
}

interface History {
  readonly alerts: readonly BacktestAlert[];
  readonly condition?: Comparison | undefined;
}

interface Run {
  /** The end of the time range, in Unix ms. */
  readonly stopMs: number;
  /** Resolves to `undefined` if the backtest has failed. */
  readonly history: Promise<History | undefined>;
}

export class AlertCharts implements ChartSource {
  readonly #deps: AlertChartsDeps;
  /** The last backtest of each task, for a minute. */
  readonly #runs = new Map<string, Run>();
  /** The tasks whose last backtest has failed recently. */
  readonly #failing = new Set<string>();
  readonly #used = { backtests: 0, charts: 0 };

  constructor(deps: AlertChartsDeps) {
    this.#deps = deps;
  }

  async chartOf(all: readonly AlertEvent[]): Promise<Chart | undefined> {
    const task = this.#deps.task(all[0]?.taskName ?? "");
    if (task === undefined || this.#failing.has(task.id)) return undefined;
    if (!this.#take("charts", CHARTS_MAX)) return undefined;
    const alerts = all.filter(({ taskName }) => taskName === task.id);
    const newestMs = alerts.reduce((ms, event) => Math.max(ms, dataTimeOf(event).ms), 0);
    const history = await this.#runFor(task, newestMs)?.history;
    return history && chartFrom(history, alerts);
  }

  #runFor(task: StoredTask, alertMs: number): Run | undefined {
    const { clock } = this.#deps;
    const stopMs = Math.ceil(clock.now().ms) + 1;
    const last = this.#runs.get(task.id);
    if (last && (alertMs < last.stopMs || stopMs - last.stopMs < CHART_SHARED_MS)) return last;
    if (!this.#take("backtests", CHART_BACKTESTS_MAX)) return undefined;
    const history = this.#backtest(task, stopMs).catch((error) => this.#backOff(task.id, error));
    const run = { stopMs, history };
    this.#runs.set(task.id, run);
    clock.after(MINUTE_MS, () => this.#runs.get(task.id) === run && this.#runs.delete(task.id));
    return run;
  }

  async #backtest(task: StoredTask, stopMs: number): Promise<History> {
    const { backtests, clock, language } = this.#deps;
    const { condition, rangeMs, script } = await chartScriptOf(task, language);
    const range = { start: formatTime(stopMs - rangeMs, 0), stop: formatTime(stopMs, 0) };
    const vars = task.vars as NonNullable<BacktestBody["vars"]>;
    const body = { id: task.id, script, vars, dbrps: task.dbrps, ...range };
    const gzipped = await withTimeout(clock, CHART_MS_MAX, undefined, (signal) =>
      backtests.run(body, "report", signal),
    );
    const report: BacktestReport = JSON.parse(new TextDecoder().decode(Bun.gunzipSync(gzipped)));
    return { alerts: report.alerts, condition };
  }

  #backOff(task: string, error: unknown): undefined {
    const { clock, log } = this.#deps;
    log.info("notifications are sent without a chart", { task, err: errorMessage(error) });
    this.#failing.add(task);
    clock.after(CHART_BACKOFF_MS, () => this.#failing.delete(task));
  }

  /** Returns false if `max` were used in the last minute. */
  #take(what: "backtests" | "charts", max: number): boolean {
    if (this.#used[what] >= max) return false;
    this.#used[what]++;
    this.#deps.clock.after(MINUTE_MS, () => this.#used[what]--);
    return true;
  }
}

function chartFrom(
  { alerts, condition }: History,
  events: readonly AlertEvent[],
): Chart | undefined {
  const [first] = events;
  const node = alerts.length === 1 ? alerts[0] : alerts.find((one) => groupOf(one, first));
  if (node === undefined || first === undefined) return undefined;
  const lines = new Map<BacktestSeries, Values>();
  for (const event of events) {
    const series = seriesOf(node, event);
    const values = series && withOwnValue(series, event, node.field);
    if (series && values && values.times.length > 1) lines.set(series, values);
    if (lines.size === CHART_SERIES_MAX) break;
  }
  const [shown] = lines.keys();
  if (shown === undefined) return undefined;
  return {
    name: condition?.query ?? ((node.field === "value" && shown.name) || node.field),
    series: [...lines.values()].map((one) =>
      downsample(one, CHART_VALUES_MAX / Math.sqrt(lines.size)),
    ),
    thresholds: thresholdsOf(node, condition, first.level),
  };
}

function groupOf({ events }: BacktestAlert, event: AlertEvent | undefined): string | undefined {
  return events.find(({ id }) => id === event?.id)?.group;
}

/** The backtest lacks the alert if the database has yet to store the point that raised it. */
function seriesOf(node: BacktestAlert, event: AlertEvent): BacktestSeries | undefined {
  const group = groupOf(node, event);
  return node.series.find(({ group: own, tags }) =>
    group === undefined
      ? Object.entries(tags).every(([name, value]) => event.tags[name] === value)
      : own === group,
  );
}

function withOwnValue({ times, values }: Values, event: AlertEvent, field: string): Values {
  const [ms, value] = [dataTimeOf(event).ms, event.fields[field]];
  const lastMs = times.at(-1) ?? ms;
  // A wrong timestamp would squeeze the other values into a corner.
  const isNext = ms > lastMs && ms - lastMs < 30 * MINUTE_MS;
  if (!isNext || typeof value !== "number" || !Number.isFinite(value)) return { times, values };
  return { times: [...times, ms], values: [...values, value] };
}

function thresholdsOf(
  { held, levels }: BacktestAlert,
  condition: Comparison | undefined,
  level: Level,
): readonly ChartThreshold[] {
  // With `held`, the levels are durations.
  const only = condition ?? held;
  const all = only
    ? [{ ...only, level }]
    : levels.map((one) => ({ ...one, level: LEVEL_NAMES.indexOf(one.level) as Level }));
  return all
    .filter(({ operator }) => /^[<>]/.test(operator))
    .map((one) => ({ level: one.level, value: one.value, isLowerBound: one.operator[0] === "<" }));
}
