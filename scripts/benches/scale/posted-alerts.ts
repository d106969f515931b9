/** The alerts that the benchmarks post, as Prometheus would send them, and their receiver. */

import { until } from "../../lab/lab.ts";

/** Prometheus sends at most this many alerts in one request. */
export const ALERTS_PER_POST = 64;
export const GROUPS = 100;
const LIFETIME_MS = 3_600_000;
const ARRIVAL_BOUND_MS = 1_200_000;

export const instanceOf = (index: number): string => `host-${index}:9100`;

/** Posts the same alerts on every call, to all servers, with one request in flight for each. */
export class AlertSender {
  readonly #urls: readonly string[];
  readonly #count: number;
  readonly #startsAt: string[] = [];

  constructor(urls: readonly string[], count: number) {
    this.#urls = urls;
    this.#count = count;
  }

  async postAll(): Promise<void> {
    await Promise.all(this.#urls.map((url) => this.#postTo(url)));
  }

  async #postTo(url: string): Promise<void> {
    for (let first = 0; first < this.#count; first += ALERTS_PER_POST) {
      await post(url, this.#body(first));
    }
  }

  #body(first: number): string {
    const request = first / ALERTS_PER_POST;
    this.#startsAt[request] ??= new Date().toISOString();
    const times = {
      startsAt: this.#startsAt[request],
      endsAt: new Date(Date.now() + LIFETIME_MS).toISOString(),
    };
    const length = Math.min(ALERTS_PER_POST, this.#count - first);
    return JSON.stringify(Array.from({ length }, (_, i) => ({ ...alertOf(first + i), ...times })));
  }
}

export async function post(url: string, body: string): Promise<void> {
  const headers = { "content-type": "application/json" };
  const response = await fetch(`${url}/api/v2/alerts`, { method: "POST", headers, body });
  const text = await response.text();
  if (!response.ok) throw new Error(`posting alerts: ${response.status} ${text}`);
}

export function alertOf(index: number): object {
  const [instance, rule] = [instanceOf(index), index % GROUPS];
  return {
    labels: { alertname: `Rule${rule}`, instance, job: "node", severity: "critical" },
    annotations: { summary: `${instance} has been down for more than 5 minutes` },
    generatorURL: `http://prometheus:9090/graph?g0.expr=up${rule}+%3D%3D+0&g0.tab=1`,
  };
}

/** A webhook that counts the distinct alerts in the bodies of Kapacitor and of Alertmanager. */
export class AlertCounter implements AsyncDisposable {
  readonly #seen = new Set<string>();
  readonly #pattern: RegExp;
  #arrivals = 0;
  readonly #server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch: async (request) => {
      const text = await request.text();
      for (const [, index = ""] of text.matchAll(this.#pattern)) {
        this.#seen.add(`${index} ${request.url}`);
        this.#arrivals++;
      }
      return new Response();
    },
  });

  /** `pattern` finds the alerts that count, and captures their numbers. */
  constructor(pattern = /"instance":"host-(\d+)/g) {
    this.#pattern = pattern;
  }

  get url(): string {
    return `http://127.0.0.1:${this.#server.port}/`;
  }

  get count(): number {
    return this.#seen.size;
  }

  get duplicates(): number {
    return this.#arrivals - this.count;
  }

  async arrived(count: number): Promise<void> {
    await until(`${count} alerts arrive`, () => this.count >= count, ARRIVAL_BOUND_MS);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server.stop(true);
  }
}
