/** Metrics and labels of the databases that are asked in PromQL. They are asked for when somebody writes about them, once. */

import { get, part } from "../api/api.ts";

export interface Metric {
  readonly name: string;
  /** Of the [[prometheus]]; empty: the default one. */
  readonly database: string;
}

interface Database {
  readonly name: string;
  readonly metrics: readonly string[];
  readonly error: string;
}

export interface Metrics {
  readonly metrics: readonly Metric[];
  /** The errors of databases whose metrics are missing; empty when none are. */
  readonly problem: string;
}

let asked: Promise<Metrics> | undefined;
const labels = new Map<string, Promise<readonly string[]>>();

/** Rejects with a `Refusal`. */
export function metricsKnown(): Promise<Metrics> {
  asked ??= get<{ readonly databases: readonly Database[] }>("/prometheus/metrics").then(
    ({ databases }) => ({
      metrics: databases.flatMap(({ name, metrics }, i) =>
        metrics.map((metric) => ({ name: metric, database: i === 0 ? "" : name })),
      ),
      problem: databases.flatMap(({ error }) => (error === "" ? [] : error)).join("; "),
    }),
  );
  // A failed question is asked again, and so is a database that has no metrics yet.
  const again = (): void => {
    asked = undefined;
  };
  asked.then(({ problem }) => problem === "" || again(), again);
  return asked;
}

/** None where nobody answers. */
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
