/**
 * Implements the engine's I/O ports: queries, InfluxDB writes, posts, sideload files, UDFs and
 * autoscalers.
 *
 * The configuration is read on each use, so an API override applies to the next query or write.
 * Each database has its own concurrency limit (`[task] batch-query-concurrency`), so one that hangs
 * does not block queries to others.
 */

import type { BlockList } from "node:net";
import { BatchQuery } from "#clients/influx/batch-query.ts";
import { InfluxClient } from "#clients/influx/client.ts";
import { FluxCsvReader } from "#clients/influx/flux-csv.ts";
import { InfluxSink } from "#clients/influx/point-sink.ts";
import { tokenMaker } from "#clients/influx/shared-secret.ts";
import { streamSeries } from "#clients/influx/stream-series.ts";
import { SideloadSources } from "#clients/sideload-sources.ts";
import { milliseconds } from "#config/cluster-settings.ts";
import type { DaemonConfig } from "#config/daemon-config.ts";
import { defaultInfluxdb, type InfluxdbConfig } from "#config/sections/influxdb.ts";
import {
  type BatchSource,
  type FluxSpec,
  type HttpPoster,
  type IoPorts,
  type OpenFluxQuery,
  type OpenPromQuery,
  type OpenQuery,
  type OpenSqlQuery,
  type PointSink,
  type PointSinkSpec,
  type PointWriter,
  type PostEndpoint,
  type PromIdentity,
  type PromSpec,
  type QuerySpec,
  type ScalerSource,
  type SqlSpec,
  type TakeSeries,
  type UdfSource,
  UnknownInfluxdb,
  type WriteAlerts,
} from "#engine/io-ports.ts";
import { influxClientOptions } from "#ingest/subscriptions/config.ts";
import type { Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import type { Random } from "#lib/random.ts";
import { Semaphore } from "#lib/semaphore.ts";
import { formatTime } from "#lib/time.ts";
import { TimeSlice } from "#lib/yield.ts";
import type { RawQueries } from "#replay/recordings/record-query.ts";
import { type PrometheusOptions, PrometheusQueries } from "#sources/prometheus-queries.ts";
import { SqlQueries } from "#sources/sql-queries.ts";
import type { SharedDuties } from "../start/task-placement.ts";
import { isBlocked } from "./cidrs.ts";
import { HttpPosts } from "./http-posts.ts";
import { Scalers } from "./scalers.ts";
import { sideloadDocument } from "./sideload-document.ts";

export interface EngineAdaptersOptions extends Pick<PrometheusOptions, "withholdsLabels"> {
  /** Returns the current configuration. A changed section is a new object. */
  config(): DaemonConfig;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly udfs: UdfSource;
  /** Addresses that posts must not reach. If `undefined`, all are allowed. */
  readonly blocked: BlockList | undefined;
  readonly duties: SharedDuties;
}

export class EngineAdapters implements IoPorts {
  readonly queries: BatchSource & RawQueries;
  readonly prometheus: PrometheusQueries;
  readonly sql: SqlQueries;
  readonly points: PointWriter;
  readonly posts: HttpPoster;
  readonly sideloads: SideloadSources;
  readonly udfs: UdfSource;
  readonly scalers: ScalerSource;

  constructor(options: EngineAdaptersOptions) {
    const clients = new InfluxClients(options);
    const { clock, blocked, udfs } = options;
    this.udfs = udfs;
    this.scalers = new Scalers(options);
    const guard =
      blocked === undefined ? {} : { isBlocked: (address: string) => isBlocked(blocked, address) };
    this.prometheus = new PrometheusQueries(options);
    this.sql = new SqlQueries(options);
    this.queries = new Queries(options, clients, this);
    this.points = new Writers(options, clients);
    const posts = new HttpPosts({ clock, guard, endpoints: () => options.config().httppost });
    this.posts = posts;
    const endpoint = (name: string): PostEndpoint | undefined => posts.endpoint(name);
    this.sideloads = new SideloadSources({
      clock,
      get: (source) => sideloadDocument(source, { endpoint, clock, guard }),
    });
  }
}

/** One lazily created client per `[[influxdb]]` element. */
class InfluxClients {
  readonly #options: EngineAdaptersOptions;
  readonly #known = new WeakMap<InfluxdbConfig, InfluxClient>();

  constructor(options: EngineAdaptersOptions) {
    this.#options = options;
  }

  /**
   * "" selects the default InfluxDB. Throws if it does not exist or its TLS files are unreadable.
   */
  get(name: string): InfluxClient {
    const element = this.#element(name);
    let client = this.#known.get(element);
    if (client === undefined) {
      client = this.#make(element);
      this.#known.set(element, client);
    }
    return client;
  }

  #element(name: string): InfluxdbConfig {
    const elements = this.#options.config().influxdb;
    if (name === "") {
      const element = defaultInfluxdb(elements);
      if (element === undefined) throw new UnknownInfluxdb(name);
      return element;
    }
    const element = elements.find((one) => one.name === name && one.enabled);
    if (element === undefined) throw new UnknownInfluxdb(name);
    return element;
  }

  #make(element: InfluxdbConfig): InfluxClient {
    const { clock, config } = this.#options;
    const secret = config().http["shared-secret"];
    const signs = element["http-shared-secret"] && secret !== "";
    const bearer = signs ? { bearer: tokenMaker(clock, element.username, secret) } : {};
    return new InfluxClient({ ...influxClientOptions(element), ...bearer }, clock);
  }
}

class Queries implements BatchSource, RawQueries {
  readonly spreadsRuleGroups = true;
  readonly #clients: InfluxClients;
  readonly #options: EngineAdaptersOptions;
  readonly #slots = new WeakMap<InfluxClient, Semaphore>();
  readonly #prometheus: PrometheusQueries;
  readonly #sql: SqlQueries;

  constructor(
    options: EngineAdaptersOptions,
    clients: InfluxClients,
    { prometheus, sql }: Pick<EngineAdapters, "prometheus" | "sql">,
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

class Writers implements PointWriter {
  readonly #options: EngineAdaptersOptions;
  readonly #clients: InfluxClients;

  constructor(options: EngineAdaptersOptions, clients: InfluxClients) {
    this.#options = options;
    this.#clients = clients;
  }

  open(spec: PointSinkSpec): PointSink {
    const { clock, random, log } = this.#options;
    const { cluster, task, node } = spec;
    this.#clients.get(cluster);
    return new InfluxSink(spec, {
      client: () => this.#clients.get(cluster),
      log: log.with({ task, node }),
      clock,
      random,
    });
  }
}
