/** Turns the result of a recording rule into samples, as Prometheus does. */

import { encodeLabels, type WrittenSample } from "#clients/prometheus/remote-write.ts";
import type { ResultSeries } from "#engine/io-ports.ts";
import type { RecordingRule } from "#engine/prometheus/recording-group.ts";
import { makeSeries } from "#model/series.ts";
import { RECORDING_SERIES_MAX } from "../limits.ts";

/** The last sample of each series of a rule, by a key that is equal for equal labels. */
export type RuleSeries = ReadonlyMap<string, WrittenSample>;

const NO_SERIES = makeSeries("", "", "", {});

/** Takes the series of a result as they arrive, so that a large one does not block the process. */
export class RecordedResult {
  readonly #own: Readonly<Record<string, string>>;
  readonly #previous: RuleSeries;
  readonly #ms: number;
  readonly #series = new Map<string, WrittenSample>();
  #error = "";

  constructor(
    { name, labels, series }: RecordingRule & { readonly series: RuleSeries },
    ms: number,
  ) {
    this.#own = { __name__: name, ...Object.fromEntries(labels) };
    this.#previous = series;
    this.#ms = ms;
  }

  /** Never throws, because the error would count against the source. */
  add(one: ResultSeries): void {
    this.#error ||= this.#tryAdd(one);
  }

  /** Throws if nothing of the result may be written. */
  series(): RuleSeries {
    if (this.#error !== "") throw new Error(this.#error);
    return this.#series;
  }

  #tryAdd(one: ResultSeries): string {
    if (this.#series.size === RECORDING_SERIES_MAX)
      return `the result has more than ${RECORDING_SERIES_MAX} series; aggregate them`;
    const [value, ...others] = one.points(NO_SERIES).next()?.values ?? [];
    if (typeof value !== "number" || others.length > 0 || one.size > 1)
      return "the result must be a scalar or an instant vector without native histograms";
    const all: Record<string, string> = { ...one.tags, ...this.#own };
    let key = "";
    for (const label of Object.keys(all).sort()) if (all[label]) key += `${label}\0${all[label]}\0`;
    if (this.#series.has(key))
      return "vector contains metrics with the same labelset after applying rule labels";
    const labels = this.#previous.get(key)?.labels ?? encodeLabels(all);
    this.#series.set(key, { labels, ms: this.#ms, value });
    return "";
  }
}

/** Returns the samples of the series that none of `others` has. */
export function samplesOnlyIn(series: RuleSeries, others: readonly RuleSeries[]): WrittenSample[] {
  const samples: WrittenSample[] = [];
  for (const [key, sample] of series) if (!others.some((one) => one.has(key))) samples.push(sample);
  return samples;
}

export function staleMarkers(old: RuleSeries, current: readonly RuleSeries[], ms: number) {
  return samplesOnlyIn(old, current).map(({ labels }): WrittenSample => ({ labels, ms }));
}

const NAMELESS_SELECTOR = /(?:^|[^\w:\s]|\s(?:and|or|unless|bool))\s*\{|#/i;

/** False only if the query certainly does not read the metric. */
export function mayRead(query: string, metric: string): boolean {
  return query.includes(metric) || NAMELESS_SELECTOR.test(query);
}
