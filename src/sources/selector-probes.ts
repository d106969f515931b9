/**
 * Counts the series that PromQL selectors match. Equal selectors are probed once, many share one
 * query, and the number of queries is bounded, so thousands of rules add little load.
 */

import type { BatchSource, PromSpec, ResultSeries } from "#engine/io-ports.ts";
import type { Clock } from "#lib/clock.ts";
import { HOUR_MS } from "#lib/time-units.ts";
import { makeSeries } from "#model/series.ts";
import {
  PROBE_NOW_MS,
  PROBE_QUERIES_MAX,
  PROBES_NOW_MS,
  PROM_CHECK_PAUSE_MS,
  SELECTORS_PER_PROBE,
} from "./limits.ts";

/** Where a rule's query goes, and how far into the past it looks. */
export interface ProbeSource extends Omit<PromSpec, "text"> {
  readonly offsetMs: number;
}

export interface SeriesCount {
  readonly count: number;
  /** In monotonic ms. */
  readonly atMs: number;
}

interface Probe {
  readonly source: ProbeSource;
  readonly selector: string;
  result: SeriesCount | undefined;
  triedMs: number;
  /** The shortest interval that was asked for since the last `probeDue`. */
  intervalMs: number;
  /** Halved by each failure, which isolates a selector that the server rejects. */
  batchSize: number;
}

const INDEX_LABEL = "kapacitor_probe";
/** A probe is due slightly early, so that timer jitter does not postpone it by a whole round. */
const DUE_SHARE = 0.9;

export class SelectorProbes {
  readonly #queries: Pick<BatchSource, "prom">;
  readonly #clock: Clock;
  readonly #probes = new Map<string, Probe>();
  readonly #stop = new AbortController();
  /** The sources with queries in flight. One that hangs does not delay the others. */
  readonly #busy = new Set<string>();
  /** After a timeout, `countNow` skips a source, because many rules may be saved in a row. */
  readonly #slowUntilMs = new Map<string, number>();

  constructor(queries: Pick<BatchSource, "prom">, clock: Clock) {
    this.#queries = queries;
    this.#clock = clock;
  }

  close(): void {
    this.#stop.abort(new Error("the server is shutting down"));
  }

  /** Returns the latest count, or `undefined` if it is unknown, and asks `probeDue` to renew it. */
  countOf(source: ProbeSource, selector: string, intervalMs: number): SeriesCount | undefined {
    const probe = this.#probeOf(source, selector);
    probe.intervalMs = Math.min(probe.intervalMs, intervalMs);
    return probe.result;
  }

  /** Sends the most overdue probes in the background. */
  probeDue(): void {
    const nowMs = this.#clock.monoMs();
    const due: Probe[] = [];
    for (const [key, probe] of this.#probes) {
      const ageMs = nowMs - probe.triedMs;
      if (probe.intervalMs === Infinity && ageMs > HOUR_MS) this.#probes.delete(key);
      else if (ageMs >= DUE_SHARE * probe.intervalMs) due.push(probe);
      probe.intervalMs = Infinity;
    }
    due.sort((a, b) => (a.triedMs === b.triedMs ? 0 : a.triedMs - b.triedMs));
    for (const [cluster, probes] of Map.groupBy(due, ({ source }) => source.cluster)) {
      if (this.#busy.has(cluster)) continue;
      this.#busy.add(cluster);
      void this.#sendAll(batchesOf(probes).slice(0, PROBE_QUERIES_MAX), this.#stop.signal).finally(
        () => this.#busy.delete(cluster),
      );
    }
  }

  /** Counts the series of expressions for a user who waits. Those without a result are left out. */
  async countNow(
    source: ProbeSource,
    expressions: readonly string[],
  ): Promise<ReadonlyMap<string, number>> {
    const startMs = this.#clock.monoMs();
    const probes = [...new Set(expressions)].map((one) => this.#probeOf(source, one));
    for (const batch of batchesOf(probes)) {
      const nowMs = this.#clock.monoMs();
      const isSlow = nowMs < (this.#slowUntilMs.get(source.cluster) ?? -Infinity);
      if (isSlow || nowMs - startMs > PROBES_NOW_MS) break;
      const late = new AbortController();
      const cancel = this.#clock.after(PROBE_NOW_MS, () => {
        this.#slowUntilMs.set(source.cluster, this.#clock.monoMs() + PROM_CHECK_PAUSE_MS);
        late.abort(new Error("timed out"));
      });
      const hasWorked = await this.#send(batch, late.signal);
      cancel();
      if (!hasWorked) break;
    }
    return new Map(
      probes.flatMap(({ selector, result }) =>
        result !== undefined && result.atMs >= startMs ? [[selector, result.count]] : [],
      ),
    );
  }

  #probeOf(source: ProbeSource, selector: string): Probe {
    const key = `${keyOf(source)}${selector}`;
    let probe = this.#probes.get(key);
    if (probe === undefined) {
      const unknown = { result: undefined, triedMs: -Infinity, intervalMs: Infinity };
      probe = { source, selector, ...unknown, batchSize: SELECTORS_PER_PROBE };
      this.#probes.set(key, probe);
    }
    return probe;
  }

  async #sendAll(batches: readonly (readonly Probe[])[], signal: AbortSignal): Promise<void> {
    for (const batch of batches) if (!signal.aborted) await this.#send(batch, signal);
  }

  /** Returns false if the query failed. */
  async #send(batch: readonly Probe[], signal: AbortSignal): Promise<boolean> {
    const { cluster, params = [], headers = [], tenant, offsetMs } = (batch[0] as Probe).source;
    const atMs = this.#clock.monoMs();
    const text = batch
      .map(
        ({ selector }, i) => `label_replace(count(${selector}), "${INDEX_LABEL}", "${i}", "", "")`,
      )
      .join(" or ");
    const counts = new Map<string | undefined, number>();
    const take = async (series: ResultSeries): Promise<void> => {
      const point = series.points(makeSeries("", "", series.name, series.tags)).next();
      counts.set(series.tags[INDEX_LABEL], Number(point?.field("value")));
    };
    for (const probe of batch) probe.triedMs = atMs;
    try {
      const time = { ms: this.#clock.now().ms - Math.round(offsetMs), ns: 0 };
      const status = await this.#queries
        .prom({ text, cluster, params, headers, tenant })
        .run({ time }, take, signal);
      // A partial result, or one that is not the answer to this query, proves no absence.
      const isWhole =
        status?.isWhole === true && status.isWarmingUp !== true && !counts.has(undefined);
      batch.forEach((probe, i) => {
        const count = counts.get(String(i)) ?? (isWhole ? 0 : undefined);
        probe.result = count === undefined ? undefined : { count, atMs };
        probe.batchSize = SELECTORS_PER_PROBE;
      });
      return true;
    } catch {
      for (const probe of signal.aborted ? [] : batch) {
        probe.result = undefined;
        probe.batchSize = Math.ceil(batch.length / 2);
      }
      return false;
    }
  }
}

function keyOf({ cluster, params = [], headers = [], tenant, offsetMs }: ProbeSource): string {
  return JSON.stringify([cluster, params, headers, tenant, offsetMs]);
}

function batchesOf(probes: readonly Probe[]): readonly (readonly Probe[])[] {
  const open = new Map<string, Probe[]>();
  const batches: Probe[][] = [];
  for (const probe of probes) {
    const key = `${probe.batchSize} ${keyOf(probe.source)}`;
    const batch = open.get(key);
    if (batch !== undefined && batch.length < probe.batchSize) batch.push(probe);
    else {
      batches.push([probe]);
      open.set(key, batches.at(-1) as Probe[]);
    }
  }
  return batches;
}
