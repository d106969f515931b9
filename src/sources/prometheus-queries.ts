/**
 * Runs the queries of queryProm nodes against the `[[prometheus]]` entries.
 *
 * Each entry has its own concurrency limit (`[task] batch-query-concurrency`), so one that hangs
 * does not block the others.
 */

import { AlertSeries } from "#clients/prometheus/alert-series.ts";
import { Availability } from "#clients/prometheus/availability.ts";
import {
  findQueryError,
  listPrometheusNames,
  type PrometheusAccess,
  type PrometheusRequest,
  postRemoteWrite,
  queryPrometheus,
  readAlertingConfig,
} from "#clients/prometheus/prometheus.ts";
import { queryVictoriaLogs } from "#clients/prometheus/victoria-logs.ts";
import { tlsOf } from "#clients/tls-of.ts";
import { milliseconds } from "#config/cluster-settings.ts";
import type { DaemonConfig } from "#config/daemon-config.ts";
import { isFromFile } from "#config/secret-files.ts";
import { findPrometheus, type PrometheusConfig } from "#config/sections/prometheus.ts";
import {
  type OpenPromQuery,
  type PromIdentity,
  type PromRange,
  type PromSpec,
  type QueryStatus,
  SourceError,
  type TakeSeries,
  type WriteAlerts,
} from "#engine/io-ports.ts";
import type { Clock } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import { isLogStore } from "#lib/formats/log-queries.ts";
import type { Log } from "#lib/log.ts";
import { Semaphore } from "#lib/semaphore.ts";
import { addDuration, type Time } from "#lib/time.ts";
import { DAY_MS } from "#lib/time-units.ts";
import { PROM_CHECK_MS, PROM_CHECK_PAUSE_MS } from "./limits.ts";
import { PrometheusConfigs } from "./prometheus-configs.ts";

export interface PrometheusOptions {
  /** Returns the current configuration. */
  config(): DaemonConfig;
  readonly clock: Clock;
  readonly log?: Log;
  /** True while an older member would resolve the alerts of rules without their external labels. */
  withholdsLabels?(): boolean;
}

/** A `[[prometheus]]` entry that does not respond to queries. */
export interface DownSource {
  readonly name: string;
  readonly problem: string;
}

/** Requests that outlive a task end only by their timeout. */
const NEVER_ABORTED = new AbortController().signal;

export class PrometheusQueries {
  /** Changes whenever a query stops failing. */
  version = 0;
  /** When a query last succeeded, in monotonic ms. */
  lastResultMs: number | undefined;
  readonly #availability = new Map<string, Availability>();
  readonly #configs: PrometheusConfigs;
  readonly #metrics = new Map<string, { untilMs: number; names: Promise<readonly string[]> }>();
  /** The last remote write error of each entry, so that it is logged once. */
  readonly #writeErrors = new Map<string, string>();
  readonly #options: PrometheusOptions;
  readonly #slots = new Map<string, Semaphore>();
  /** After a database fails to respond to a query check, it is skipped until this time. */
  readonly #silentUntilMs = new Map<string, number>();

  constructor(options: PrometheusOptions) {
    this.#options = options;
    const context = { clock: options.clock, signal: NEVER_ABORTED };
    this.#configs = new PrometheusConfigs({
      ...options,
      read: async (element) => readAlertingConfig(await accessOf(element), context),
    });
  }

  /** Throws `Error` when no such element is enabled. */
  open(spec: PromSpec): OpenPromQuery {
    const { cluster } = spec;
    prometheusOf(this.#options.config(), cluster);
    // A task that starts again forgets its failure.
    this.version++;
    let hasFailed = false;
    return {
      run: async (range, take, signal) => {
        const element = prometheusOf(this.#options.config(), cluster);
        const { clock } = this.#options;
        const query = (): Promise<QueryStatus> =>
          runQuery(element, { spec, range }, take, { clock, signal });
        try {
          const status = await this.#slotsOf(element).run(query, signal);
          if (hasFailed) this.version++;
          hasFailed = false;
          return this.#succeeded(element, status);
        } catch (error) {
          hasFailed = true;
          throw this.#failed(element, error, signal);
        }
      },
    };
  }

  /** See `BatchSource`. */
  async identity(cluster: string, signal: AbortSignal): Promise<PromIdentity> {
    const element = prometheusOf(this.#options.config(), cluster);
    if (hasOwnLabels(element)) return identityOf(element, {});
    try {
      return identityOf(element, (await this.#configs.load(element)).labels);
    } catch (error) {
      throw this.#failed(element, error, signal);
    }
  }

  /** See `BatchSource`. */
  async refreshIdentity(cluster: string): Promise<void> {
    const element = findPrometheus(this.#options.config(), cluster);
    if (element !== undefined && !hasOwnLabels(element)) await this.#configs.tryLoad(element);
  }

  /** See `BatchSource`. */
  knownIdentity(cluster: string): PromIdentity | undefined {
    const element = findPrometheus(this.#options.config(), cluster);
    const identity = element && identityOf(element, this.#configs.known(element).labels);
    return identity && this.#options.withholdsLabels?.() ? { ...identity, labels: {} } : identity;
  }

  /** See `QueryChecks`. */
  async relabelsAlerts(cluster: string): Promise<boolean> {
    const { clock, config } = this.#options;
    const element = prometheusOf(config(), cluster);
    if (hasOwnLabels(element) || clock.monoMs() < (this.#silentUntilMs.get(element.name) ?? 0))
      return false;
    return (await this.#configs.tryLoad(element)).relabelsAlerts;
  }

  /** See `BatchSource`. While a write is in flight, later evaluations of the rule are skipped. */
  alertSeries(cluster: string): WriteAlerts {
    let series: AlertSeries | undefined;
    let isWriting = false;
    return (ms, active) => {
      const element = findPrometheus(this.#options.config(), cluster);
      if (element === undefined || element["remote-write-url"] === "" || isWriting) return;
      series ??= new AlertSeries();
      const bodies = series.encode(ms, active());
      isWriting = bodies.length > 0;
      if (!isWriting) return;
      void this.#write(element, bodies).finally(() => {
        isWriting = false;
      });
    };
  }

  /** True if the series `ALERTS` is written to the entry. */
  writesAlerts(cluster: string): boolean {
    return prometheusOf(this.#options.config(), cluster)["remote-write-url"] !== "";
  }

  /** Returns the enabled entries that are down, and probes them again. */
  checkSources(): readonly DownSource[] {
    return this.#options.config().prometheus.flatMap(({ name, enabled }) => {
      const availability = enabled ? this.#availability.get(name) : undefined;
      availability?.tick();
      return availability?.problem ? [{ name, problem: availability.problem }] : [];
    });
  }

  /** See `Availability`. */
  isSuspect(name: string): boolean {
    return this.#availability.get(name)?.isSuspect === true;
  }

  #succeeded(element: PrometheusConfig, status: QueryStatus): QueryStatus {
    const availability = this.#availabilityOf(element.name);
    availability.recordSuccess();
    this.lastResultMs = this.#options.clock.monoMs();
    const isWarmingUp = availability.upMs < milliseconds(element["warm-up"]);
    return isWarmingUp ? { ...status, isWarmingUp } : status;
  }

  #failed({ name }: PrometheusConfig, error: unknown, signal: AbortSignal): unknown {
    if (signal.aborted) return error;
    this.#availabilityOf(name).recordFailure();
    return new SourceError(name, error);
  }

  #availabilityOf(name: string): Availability {
    const { clock, config } = this.#options;
    let availability = this.#availability.get(name);
    if (availability === undefined) {
      availability = new Availability(clock, async () => {
        await probe(prometheusOf(config(), name), clock, NEVER_ABORTED);
      });
      this.#availability.set(name, availability);
    }
    return availability;
  }

  /** Never rejects. A failed write is not retried, because the next evaluation replaces it. */
  async #write(
    element: PrometheusConfig,
    bodies: readonly Uint8Array<ArrayBuffer>[],
  ): Promise<void> {
    const { clock, log } = this.#options;
    const { name, "remote-write-url": url } = element;
    try {
      const access = await accessOf(element);
      for (const body of bodies) {
        await postRemoteWrite(access, url, body, { clock, signal: NEVER_ABORTED });
      }
      this.#writeErrors.delete(name);
    } catch (error) {
      const err = errorMessage(error);
      if (this.#writeErrors.get(name) === err) return;
      this.#writeErrors.set(name, err);
      log?.warn("failed to write the series ALERTS", { service: "prometheus", name, err });
    }
  }

  /**
   * Has the database validate a query. Returns `undefined` if the query is valid or the check times
   * out.
   */
  async validate({ text, cluster }: PromSpec): Promise<string | undefined> {
    const { clock, config } = this.#options;
    const element = prometheusOf(config(), cluster);
    if (clock.monoMs() < (this.#silentUntilMs.get(element.name) ?? 0)) return undefined;
    const { signal } = new AbortController();
    try {
      if (!isLogStore(element.type)) {
        const access = { ...(await accessOf(element)), timeoutMs: PROM_CHECK_MS };
        return await findQueryError(access, text, { clock, signal });
      }
      // The query runs for a time at which there are no logs.
      const query = {
        spec: { text, cluster, schedule: { every: 1e9 } },
        range: { time: { ms: DAY_MS, ns: 0 } },
      };
      const quick = { ...element, timeout: PROM_CHECK_MS * 1e6 };
      await runQuery(quick, query, () => Promise.resolve(), { clock, signal });
      return undefined;
    } catch (error) {
      const [, invalid] = /\b4(?:00|22): (.*(?:parse|syntax).*)/s.exec(errorMessage(error)) ?? [];
      if (invalid !== undefined) return invalid;
      this.#silentUntilMs.set(element.name, clock.monoMs() + PROM_CHECK_PAUSE_MS);
      return undefined;
    }
  }

  /** See `QueryChecks`. The list is cached, because tasks are often defined in bulk. */
  async knownMetrics(cluster: string): Promise<readonly string[]> {
    const { clock, config } = this.#options;
    const element = prometheusOf(config(), cluster);
    if (isLogStore(element.type) || clock.monoMs() < (this.#silentUntilMs.get(element.name) ?? 0))
      return [];
    const known = this.#metrics.get(element.name);
    if (known !== undefined && clock.monoMs() < known.untilMs) return known.names;
    const names = accessOf(element)
      .then((access) =>
        listPrometheusNames({ ...access, timeoutMs: PROM_CHECK_MS }, undefined, {
          clock,
          signal: NEVER_ABORTED,
        }),
      )
      .catch(() => []);
    this.#metrics.set(element.name, { names, untilMs: clock.monoMs() + PROM_CHECK_PAUSE_MS });
    return names;
  }

  /** The names of the enabled entries that have metrics, the default first. */
  get databases(): readonly string[] {
    const { prometheus } = this.#options.config();
    const first = findPrometheus({ prometheus }, "")?.name;
    const names = prometheus.flatMap(({ enabled, name, type }) =>
      enabled && !isLogStore(type) ? name : [],
    );
    return names.sort((a, b) => Number(b === first) - Number(a === first));
  }

  /** Lists a database's metric names, or the label names of `metric`. */
  async names(database: string, metric: string | undefined, signal: AbortSignal) {
    const access = await accessOf(prometheusOf(this.#options.config(), database));
    return listPrometheusNames(access, metric, { clock: this.#options.clock, signal });
  }

  #slotsOf({ name }: PrometheusConfig): Semaphore {
    let slots = this.#slots.get(name);
    if (slots === undefined) {
      slots = new Semaphore(this.#options.config().task["batch-query-concurrency"]);
      this.#slots.set(name, slots);
    }
    return slots;
  }
}

/** A log store has no configuration from which external labels could be read. */
function hasOwnLabels(element: PrometheusConfig): boolean {
  return Object.keys(element["external-labels"]).length > 0 || isLogStore(element.type);
}

function identityOf(element: PrometheusConfig, ofServer: PromIdentity["labels"]): PromIdentity {
  const address = element["external-url"] || element.url;
  const { origin, pathname } = new URL(address);
  return {
    url: `${origin}${pathname}`.replace(/\/+$/, ""),
    isUrlSecret: isFromFile(address),
    labels: hasOwnLabels(element) ? element["external-labels"] : ofServer,
  };
}

/** Like `findPrometheus`, but throws if there is no such entry. */
function prometheusOf(config: DaemonConfig, name: string): PrometheusConfig {
  const element = findPrometheus(config, name);
  if (element !== undefined) return element;
  const which = name === "" ? "" : ` ${JSON.stringify(name)}`;
  throw new Error(`no [[prometheus]]${which} is configured and enabled`);
}

/** Rejects when a TLS file cannot be read. */
async function accessOf(element: PrometheusConfig): Promise<PrometheusAccess> {
  const { url, token, username, password, headers, timeout } = element;
  const basic = Buffer.from(`${username}:${password}`).toString("base64");
  const login = token !== "" ? `Bearer ${token}` : username !== "" ? `Basic ${basic}` : "";
  return {
    url: element.type === "loki" ? url.replace(/(\/loki)?\/*$/, "/loki") : url,
    isUrlSecret: isFromFile(url),
    headers: { ...(login === "" ? {} : { Authorization: login }), ...headers },
    timeoutMs: milliseconds(timeout),
    tls: await tlsOf(element),
  };
}

async function runQuery(
  element: PrometheusConfig,
  { spec, range }: { readonly spec: PromSpec; readonly range: PromRange },
  take: TakeSeries,
  context: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<QueryStatus> {
  const access = await accessOf(element);
  const send = (request: PrometheusRequest, to: TakeSeries): Promise<QueryStatus> =>
    queryPrometheus(access, request, to, context);
  return element.type === "victorialogs"
    ? queryVictoriaLogs(spec, range, take, send)
    : send({ ...requestOf(spec.text, range), extra: spec.params }, take);
}

function requestOf(
  query: string,
  { time, steps }: PromRange,
): Parameters<typeof queryPrometheus>[1] {
  if (steps === undefined) return { path: "/api/v1/query", params: { query, time: seconds(time) } };
  const { count, distance } = steps;
  const length = -(count - 1) * Number(distance);
  const start = addDuration(time.ms, time.ns, length);
  const step = String(Number(distance) / 1e9);
  // `nocache` stops VictoriaMetrics from shifting the steps to fit its cache. Other databases
  // ignore it.
  const params = { query, start: seconds(start), end: seconds(time), step, nocache: "1" };
  return { path: "/api/v1/query_range", params };
}

/** Formats a time as Unix seconds. */
function seconds({ ms }: Time): string {
  return (ms / 1000).toFixed(3);
}

/** Runs a trivial query, and returns the number of points in its result. */
async function probe(
  element: PrometheusConfig,
  clock: Clock,
  signal: AbortSignal,
): Promise<number> {
  const text = element.type === "victorialogs" ? "_time:1s | stats count() AS lines" : "vector(1)";
  let points = 0;
  const take = (series: { readonly size: number }): Promise<void> => {
    points += series.size;
    return Promise.resolve();
  };
  const query = { spec: { text, cluster: element.name }, range: { time: clock.now() } };
  await runQuery(element, query, take, { clock, signal });
  return points;
}

/** Returns a check for each enabled entry, which runs a trivial query and rejects if it fails. */
export function prometheusChecks(
  { prometheus }: DaemonConfig,
  clock: Clock,
  signal: AbortSignal,
): readonly (readonly [name: string, check: () => Promise<void>])[] {
  return prometheus
    .filter(({ enabled }) => enabled)
    .map((element) => [
      element.name,
      async () => {
        const points = await probe(element, clock, signal);
        if (points !== 1) throw new Error("the query vector(1) returned no result");
      },
    ]);
}
