/** Turns the result of a recording rule into samples, as Prometheus does. */

import { encodeLabels, type WrittenSample } from "#clients/prometheus/remote-write.ts";
import type { ResultSeries } from "#engine/io-ports.ts";
import type { RecordingRule } from "#engine/prometheus/recording-group.ts";
import { makeSeries } from "#model/series.ts";

/** The encoded labels of a rule's series, by a key that is equal for equal labels. */
export type KnownSeries = ReadonlyMap<string, Uint8Array>;

const NO_SERIES = makeSeries("", "", "", {});

/** Collects one result. */
export class RuleResult {
  readonly series = new Map<string, Uint8Array>();
  readonly #values: number[] = [];
  readonly #labels: Readonly<Record<string, string>>;
  readonly #previous: KnownSeries;
  readonly #limit: number;
  #count = 0;
  #error = "";

  constructor({ name, labels }: RecordingRule, previous: KnownSeries, limit: number) {
    this.#labels = { __name__: name, ...Object.fromEntries(labels) };
    this.#previous = previous;
    this.#limit = limit || Infinity;
  }

  /** Why nothing of the result may be written, or "". */
  get error(): string {
    if (this.#count <= this.#limit) return this.#error;
    return `exceeded limit of ${this.#limit} with ${this.#count} series`;
  }

  add(result: ResultSeries): void {
    if (++this.#count > this.#limit) return;
    const point = result.points(NO_SERIES).next();
    const value = result.size === 1 && point?.values.length === 1 ? point.values[0] : undefined;
    if (typeof value !== "number") {
      this.#error =
        "the result must be an instant vector or a scalar, and cannot have native histograms";
      return;
    }
    const labels = { ...result.tags, ...this.#labels };
    let key = "";
    for (const name of Object.keys(labels).sort())
      if (labels[name] !== "") key += `${name}\0${labels[name]}\0`;
    if (this.series.has(key))
      this.#error = "vector contains metrics with the same labelset after applying rule labels";
    this.series.set(key, this.#previous.get(key) ?? encodeLabels(labels));
    this.#values.push(value);
  }

  /** Leaves out the series that `earlier` rules have written, as the store would reject them. */
  samplesAt(ms: number, earlier: readonly KnownSeries[]): WrittenSample[] {
    const samples: WrittenSample[] = [];
    let i = 0;
    for (const [key, labels] of this.series) {
      const value = this.#values[i++];
      if (!earlier.some((series) => series.has(key))) samples.push({ labels, ms, value });
    }
    return samples;
  }
}

/** Returns a staleness marker for each series that none of `current` has. */
export function staleMarkers(
  previous: KnownSeries,
  current: readonly KnownSeries[],
  ms: number,
): WrittenSample[] {
  const markers: WrittenSample[] = [];
  for (const [key, labels] of previous)
    if (!current.some((series) => series.has(key))) markers.push({ labels, ms, value: undefined });
  return markers;
}

/** Every word of a query that can be a metric name. */
export function wordsOf(query: string): readonly string[] {
  return query.match(/[^\s(){}[\],"'`=!~<>+*/%^@-]+/g) ?? [];
}

/** False only if the query certainly does not read the metric. A selector can lack a name. */
export function mayRead(query: string, metric: string): boolean {
  return query.includes(metric) || NAMELESS_SELECTOR.test(query);
}

const NAMELESS_SELECTOR = /(?:^|[^\w:\s]|\s(?:and|or|unless|bool))\s*\{|#/i;
