/**
 * The series of one target by the texts that it writes them as: what a text says is worked out once.
 *
 * Exporters of one kind write the same texts, so that all targets share those.
 */

import { keyOfTags, type SentPoint, SentSeries } from "#model/line-protocol/structured-points.ts";
import { internShape } from "#model/shape.ts";
import { SERIES_NAMES_MAX } from "../limits.ts";
import type { Metric } from "./text-format.ts";

/** Metrics have one field. */
export const METRIC_FIELDS = ["value"] as const;
const SHAPE = internShape(METRIC_FIELDS, ["float"]);

export class SharedTexts {
  readonly #texts = new Map<string, string>();

  /** One copy of a text, which holds nothing of the answer that it was cut from. */
  of(text: string): string {
    const known = this.#texts.get(text);
    if (known !== undefined) return known;
    if (this.#texts.size >= SERIES_NAMES_MAX) this.#texts.clear();
    const own = Buffer.from(text).toString();
    this.#texts.set(own, own);
    return own;
  }
}

export class TargetSeries {
  readonly #tags: ReadonlyMap<string, string>;
  readonly #texts: SharedTexts;
  readonly #known = new Map<string, SentSeries>();

  /** `tags` are what is known of the target: it may say otherwise of itself, under another name. */
  constructor(tags: ReadonlyMap<string, string>, texts: SharedTexts) {
    this.#tags = tags;
    this.#texts = texts;
  }

  has(text: string): boolean {
    return this.#known.has(text);
  }

  /** `metric` is needed when the series is not known. */
  point(text: string, metric: Metric | undefined, value: number, timeMs: number): SentPoint {
    const series = this.#known.get(text) ?? this.#make(text, metric);
    return { series, shape: SHAPE, values: [value], timeMs: Math.round(timeMs), timeNs: 0 };
  }

  /** After an answer with so many samples: series that are gone are not kept for ever. */
  forgetOld(samples: number): void {
    if (this.#known.size > 2 * samples + 100) this.#known.clear();
  }

  #make(text: string, metric: Metric | undefined): SentSeries {
    if (metric === undefined) throw new Error(`unknown series ${text}`);
    const said = [...metric.labels].map(
      ([name, value]) => [this.#tags.has(name) ? `exported_${name}` : name, value] as const,
    );
    const series = new SentSeries(keyOfTags(metric.name, [...said, ...this.#tags], METRIC_FIELDS));
    this.#known.set(this.#texts.of(text), series);
    return series;
  }
}
