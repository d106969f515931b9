/**
 * Opens the queries of tasks, in every language. Each InfluxDB has its own concurrency limit
 * (`[task] batch-query-concurrency`), so one that hangs does not block queries to others.
 */

import { BatchQuery } from "#clients/influx/batch-query.ts";
import type { InfluxClient } from "#clients/influx/client.ts";
import { FluxCsvReader } from "#clients/influx/flux-csv.ts";
import { streamSeries } from "#clients/influx/stream-series.ts";
import { milliseconds } from "#config/cluster-settings.ts";
import type {
  BatchSource,
  FluxSpec,
  OpenFluxQuery,
  OpenPromQuery,
  OpenQuery,
  OpenSqlQuery,
  PromIdentity,
  PromSpec,
  QuerySpec,
  RawQueries,
  SqlSpec,
  TakeSeries,
  WriteAlerts,
} from "#engine/io-ports.ts";
import { Semaphore } from "#lib/semaphore.ts";
import { formatTime } from "#lib/time.ts";
import { TimeSlice } from "#lib/yield.ts";
import type { InfluxClients, SourceOptions } from "./influx-clients.ts";
import type { PrometheusQueries } from "./prometheus-queries.ts";
import type { SqlQueries } from "./sql-queries.ts";

export class Queries implements BatchSource, RawQueries {
  readonly spreadsRuleGroups = true;
  readonly #clients: InfluxClients;
  readonly #options: SourceOptions;
  readonly #slots = new WeakMap<InfluxClient, Semaphore>();
  readonly #prometheus: PrometheusQueries;
  readonly #sql: SqlQueries;

  constructor(
    options: SourceOptions,
    clients: InfluxClients,
    { prometheus, sql }: { readonly prometheus: PrometheusQueries; readonly sql: SqlQueries },
  ) {
    this.#clients = clients;
    this.#prometheus = prometheus;
    this.#sql = sql;
    this.#options = options;
  }

  get jitterMs(): number {
    return milliseconds(this.#options.config().task["batch-query-jitter"]);
  }

  query({ text, dimensions, fill, cluster }: QuerySpec): OpenQuery {
    const query = new BatchQuery(text, { dimensions, fill });
    this.#clients.get(cluster);
    const [first] = query.sources;
    const source = first === undefined ? {} : { source: first };
    return {
      sources: query.sources,
      text: ({ start, stop, groupOffset }) => query.text(start, stop, groupOffset),
      run: ({ start, stop, groupOffset }, take, signal) => {
        const queryText = query.text(start, stop, groupOffset);
        const slice = new TimeSlice(this.#options.clock);
        return this.#withSlot(cluster, signal, (client) =>
          streamSeries(client, queryText, take, { slice, signal, ...source }),
        );
      },
    };
  }

  run(
    { text, cluster, ...source }: Parameters<RawQueries["run"]>[0],
    take: TakeSeries,
    signal: AbortSignal,
  ): Promise<void> {
    const slice = new TimeSlice(this.#options.clock);
    return this.#withSlot(cluster, signal, (client) =>
      streamSeries(client, text, take, { slice, signal, ...source }),
    );
  }

  /** Rejects with `Error` when there is no such InfluxDB. */
  async #withSlot(
    cluster: string,
    signal: AbortSignal,
    work: (client: InfluxClient) => Promise<void>,
  ): Promise<void> {
    const client = this.#clients.get(cluster);
    let slots = this.#slots.get(client);
    if (slots === undefined) {
      slots = new Semaphore(this.#options.config().task["batch-query-concurrency"]);
      this.#slots.set(client, slots);
    }
    await slots.run(() => work(client), signal);
  }

  sql(spec: SqlSpec): OpenSqlQuery {
    return this.#sql.open(spec);
  }

  prom(spec: PromSpec): OpenPromQuery {
    return this.#prometheus.open(spec);
  }

  external(cluster: string, signal: AbortSignal): Promise<PromIdentity> {
    return this.#prometheus.identity(cluster, signal);
  }

  refreshIdentity(cluster: string): Promise<void> {
    return this.#prometheus.refreshIdentity(cluster);
  }

  knownIdentity(cluster: string): PromIdentity | undefined {
    return this.#prometheus.knownIdentity(cluster);
  }

  alertSeries(cluster: string): WriteAlerts {
    return this.#prometheus.alertSeries(cluster);
  }

  flux({ text, cluster, org, orgId, usedNames }: FluxSpec): OpenFluxQuery {
    this.#clients.get(cluster);
    return {
      run: (time, take, signal) => {
        const now = formatTime(time.ms, time.ns);
        return this.#withSlot(cluster, signal, async (client) => {
          const reader = new FluxCsvReader(time, usedNames);
          const slice = new TimeSlice(this.#options.clock);
          await client.fluxStream(
            { script: text, org, orgId, now },
            async (piece) => {
              for (const series of reader.push(piece)) await take(series);
              await slice.yieldIfDue();
            },
            signal,
          );
          for (const series of reader.end()) await take(series);
        });
      },
    };
  }
}
