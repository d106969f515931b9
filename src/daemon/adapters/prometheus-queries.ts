/**
 * Runs the queries of queryProm nodes against the `[[prometheus]]` entries.
 *
 * Each entry has its own concurrency limit (`[task] batch-query-concurrency`), so one that hangs
 * does not block the others.
 */

import {
  findQueryError,
  listPrometheusNames,
  type PrometheusAccess,
  queryPrometheus,
} from "#clients/prometheus/prometheus.ts";
import { milliseconds } from "#config/cluster-settings.ts";
import type { DaemonConfig } from "#config/daemon-config.ts";
import { defaultPrometheus, type PrometheusConfig } from "#config/sections/prometheus.ts";
import type { OpenPromQuery, PromRange, PromSpec, QueryStatus } from "#engine/io-ports.ts";
import type { Clock } from "#lib/clock.ts";
import { Semaphore } from "#lib/semaphore.ts";
import { addDuration, type Time } from "#lib/time.ts";
import { PROM_CHECK_MS, PROM_CHECK_PAUSE_MS } from "../limits.ts";
import { tlsOf } from "./tls-of.ts";

export interface PrometheusOptions {
  /** Returns the current configuration. */
  config(): DaemonConfig;
  readonly clock: Clock;
}

export class PrometheusQueries {
  readonly #options: PrometheusOptions;
  readonly #slots = new Map<string, Semaphore>();
  /** After a database fails to respond to a query check, it is skipped until this time. */
  readonly #silentUntilMs = new Map<string, number>();

  constructor(options: PrometheusOptions) {
    this.#options = options;
  }

  /** Throws `Error` when no such element is enabled. */
  open({ text, cluster }: PromSpec): OpenPromQuery {
    prometheusOf(this.#options.config(), cluster);
    return {
      run: (range, take, signal) => {
        const element = prometheusOf(this.#options.config(), cluster);
        const query = async (): Promise<QueryStatus> => {
          const { clock } = this.#options;
          const access = await accessOf(element);
          return queryPrometheus(access, requestOf(text, range), take, { clock, signal });
        };
        return this.#slotsOf(element).run(query, signal);
      },
    };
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
      const access = { ...(await accessOf(element)), timeoutMs: PROM_CHECK_MS };
      return await findQueryError(access, text, { clock, signal });
    } catch {
      this.#silentUntilMs.set(element.name, clock.monoMs() + PROM_CHECK_PAUSE_MS);
      return undefined;
    }
  }

  /** The names of the enabled entries, the default first. */
  get databases(): readonly string[] {
    const { prometheus } = this.#options.config();
    const first = defaultPrometheus(prometheus)?.name;
    const names = prometheus.filter(({ enabled }) => enabled).map(({ name }) => name);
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

/** "" selects the default entry. Throws if there is none. */
function prometheusOf({ prometheus }: DaemonConfig, name: string): PrometheusConfig {
  const element =
    name === ""
      ? defaultPrometheus(prometheus)
      : prometheus.find((one) => one.name === name && one.enabled);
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
    url,
    headers: { ...(login === "" ? {} : { Authorization: login }), ...headers },
    timeoutMs: milliseconds(timeout),
    tls: await tlsOf(element),
  };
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
        const request = requestOf("vector(1)", { time: clock.now() });
        let points = 0;
        const take = (series: { readonly size: number }): Promise<void> => {
          points += series.size;
          return Promise.resolve();
        };
        await queryPrometheus(await accessOf(element), request, take, { clock, signal });
        if (points !== 1) throw new Error("the query vector(1) returned no result");
      },
    ]);
}
