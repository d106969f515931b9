/** Lazily loads and caches the metric and label names of Prometheus data sources. */

import { get, part } from "../api/api.ts";

export interface Metric {
  readonly name: string;
  /** The name of the `[[prometheus]]` section. Empty for the default. */
  readonly database: string;
}

interface Database {
  readonly name: string;
  readonly metrics: readonly string[];
  readonly error: string;
}

export interface Metrics {
  readonly metrics: readonly Metric[];
  /** The errors of data sources that could not be queried, or an empty string. */
  readonly problem: string;
}

let asked: Promise<Metrics> | undefined;
const labels = new Map<string, Promise<readonly string[]>>();

/** Rejects with an `ApiError`. */
export function metricsKnown(): Promise<Metrics> {
  asked ??= get<{ readonly databases: readonly Database[] }>("/prometheus/metrics").then(
    ({ databases }) => ({
      metrics: databases.flatMap(({ name, metrics }, i) =>
        metrics.map((metric) => ({ name: metric, database: i === 0 ? "" : name })),
      ),
      problem: databases.flatMap(({ error }) => (error === "" ? [] : error)).join("; "),
    }),
  );
  // Do not cache a failed or partial result.
  const again = (): void => {
    asked = undefined;
  };
  asked.then(({ problem }) => problem === "" || again(), again);
  return asked;
}

/** Returns an empty list if the request fails. */
export function labelsOf({ name, database }: Metric): Promise<readonly string[]> {
  const path = `/prometheus/labels?metric=${part(name)}&database=${part(database)}`;
  let found = labels.get(path);
  if (found === undefined) {
    found = get<{ readonly labels: readonly string[] }>(path).then(
      (answer) => answer.labels,
      () => [],
    );
    labels.set(path, found);
  }
  return found;
}
