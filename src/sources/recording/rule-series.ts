/** Turns the result of a recording rule into samples, as Prometheus does. */

import { encodeLabels, type WrittenSample } from "#clients/prometheus/remote-write.ts";
import type { ResultSeries } from "#engine/io-ports.ts";
import type { RecordingRule } from "#engine/prometheus/recording-group.ts";
import { makeSeries } from "#model/series.ts";

/** The last sample of each series of a rule, by a key that is equal for equal labels. */
export type RuleSeries = ReadonlyMap<string, WrittenSample>;

const NO_SERIES = makeSeries("", "", "", {});

/** Throws if nothing of the result may be written. */
export function recordedSeries(
  { name, labels, series: previous }: RecordingRule & { readonly series: RuleSeries },
  result: readonly ResultSeries[],
  ms: number,
): RuleSeries {
  const own = { __name__: name, ...Object.fromEntries(labels) };
  const series = new Map<string, WrittenSample>();
  for (const one of result) {
    const [value, ...others] = one.points(NO_SERIES).next()?.values ?? [];
    if (typeof value !== "number" || others.length > 0 || one.size > 1)
      throw new Error("the result must be a scalar or an instant vector without native histograms");
    const all: Record<string, string> = { ...one.tags, ...own };
    let key = "";
    for (const label of Object.keys(all).sort()) if (all[label]) key += `${label}\0${all[label]}\0`;
    if (series.has(key))
      throw new Error("vector contains metrics with the same labelset after applying rule labels");
    series.set(key, { labels: previous.get(key)?.labels ?? encodeLabels(all), ms, value });
  }
  return series;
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
