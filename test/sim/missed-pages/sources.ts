/** Four hosts, and the databases that serve their data over the real wire formats. */

import { probesIn } from "#test/support/prometheus/probes.ts";

export const HOSTS = ["a", "b", "c", "d"];
/** The host that has the incident. */
export const VICTIM = "d";

export class Fleet {
  /** The measurement, metric, table or log stream. */
  name = "cpu";
  dc = "eu";
  database = "db";
  /** The hosts that call the field `usage` instead of `v`. */
  renamed: readonly string[] = [];
  hosts = HOSTS;
  sendsStrings = false;
  lagMs = 0;
  /** The agents send seconds where milliseconds are expected. */
  sendsSeconds = false;
  /** Whether the two sides of a ratio have the same labels, and a range has two samples. */
  sidesMatch = true;
  isScrapedOften = true;
  statusLabel = "status";
  hasIncident = false;
  victims = [VICTIM];
  server: "up" | "down" | "hangs" | "denies" | "login-page" | "overloaded" | "partial" = "up";

  valueOf(host: string): number {
    return this.hasIncident && this.victims.includes(host) ? 99 : 1;
  }

  lines(nowMs: number): string {
    return this.hosts
      .map((host) => {
        const field = this.renamed.includes(host) ? "usage" : "v";
        const value = this.sendsStrings ? `"${this.valueOf(host)}"` : this.valueOf(host);
        const time = Math.floor((nowMs - this.lagMs) / (this.sendsSeconds ? 1000 : 1));
        return `${this.name},dc=${this.dc},host=${host} ${field}=${value} ${time}`;
      })
      .join("\n");
  }

  /** Stands in for `fetch`. */
  async respond(url: URL, { body, signal }: RequestInit, nowMs: number): Promise<Response> {
    if (this.server === "down") throw new Error("connection refused");
    if (this.server === "denies") return reply('{"error":"authorization failed"}', 401);
    if (this.server === "overloaded") return reply("Service Unavailable", 503);
    if (this.server === "login-page") return reply("<html><body>Sign in</body></html>\n");
    if (this.server === "hangs")
      return new Promise((_, reject) =>
        signal?.addEventListener("abort", () => reject(signal.reason)),
      );
    const text = typeof body === "string" ? body : new TextDecoder().decode(body ?? undefined);
    const time = new Date(nowMs - 5_000).toISOString();
    if (url.pathname === "/ping") return reply("", 200, { "X-Influxdb-Version": "1.8.10" });
    if (url.searchParams.get("q")?.startsWith("SHOW"))
      return this.#schema(url.searchParams.get("q"));
    if (url.pathname === "/query") return this.#influxql(url.searchParams.get("q") ?? "", time);
    if (url.pathname === "/api/v2/query") return this.#flux(JSON.parse(text).query, time);
    if (url.hostname === "sql.test") return this.#sql(url.searchParams.get("query") ?? "");
    if (!url.pathname.endsWith("/api/v1/query")) return reply("404 page not found", 404);
    const form = new URLSearchParams(text);
    return this.#promql(form.get("query") ?? "", Number(form.get("time")));
  }

  /** The hosts whose recent data a query selects, whichever fields they have. */
  #selected(query: string): readonly string[] {
    const has = (word: string): boolean => new RegExp(`\\b${word}\\b`).test(query);
    return has(this.name) && has(this.dc) && this.lagMs === 0 ? this.hosts : [];
  }

  #withField(query: string): readonly string[] {
    const hosts = /\bv\b/.test(query) ? this.#selected(query) : [];
    return hosts.filter((host) => !this.renamed.includes(host));
  }

  #cell(host: string): number | string {
    return this.sendsStrings ? String(this.valueOf(host)) : this.valueOf(host);
  }

  #influxql(query: string, time: string): Response {
    const hosts = query.includes("count(*)") ? this.#selected(query) : this.#withField(query);
    const series = hosts.map((host) => ({
      name: this.name,
      tags: { host },
      columns: ["time", "value"],
      values: [[time, this.#cell(host)]],
    }));
    return reply(JSON.stringify({ results: [{ statement_id: 0, series }] }));
  }

  #schema(query: string): Response {
    const [column, names] = {
      FIELD: ["fieldKey", this.renamed.length < HOSTS.length ? ["v"] : ["usage"]],
      MEASUREMENTS: ["name", [this.name]],
      TAG: query.includes("VALUES") ? ["value", [this.dc]] : ["tagKey", ["dc", "host"]],
    }[query.split(" ")[1]];
    const exists = !query.includes("FROM") || new RegExp(`\\b${this.name}\\b`).test(query);
    const series = exists
      ? [{ name: "", columns: [column], values: names.map((one) => [one]) }]
      : [];
    return reply(JSON.stringify({ results: [{ statement_id: 0, series }] }));
  }

  #flux(query: string, time: string): Response {
    const rows = this.#withField(query).map(
      (host, i) => `,,${i},${time},${this.valueOf(host)},v,${this.name},${host}`,
    );
    const head = [
      `#datatype,string,long,dateTime:RFC3339,${this.sendsStrings ? "string" : "double"},string,string,string`,
      "#group,false,false,false,false,true,true,true",
      "#default,_result,,,,,,",
      ",result,table,_time,_value,_field,_measurement,host",
    ];
    return reply(`${(rows.length === 0 ? [] : [...head, ...rows]).join("\r\n")}\r\n`);
  }

  #sql(query: string): Response {
    if (query.startsWith("SELECT 1")) return reply('{"one":1}\n');
    if (!query.includes(`FROM ${this.name} `)) return reply("Code: 60. Unknown table", 404);
    if (query.includes("count(*)")) return reply(`{"value":${this.#selected(query).length}}\n`);
    if (this.renamed.length > 0) return reply("Code: 47. Unknown identifier v", 404);
    const rows = this.#selected(query).map((host) => ({ host, value: this.#cell(host) }));
    return reply(rows.map((row) => `${JSON.stringify(row)}\n`).join(""));
  }

  /** The hosts that an expression returns, before its comparison. */
  #matched(query: string): readonly string[] {
    const isEmpty =
      (/\) (?:and|\/) /.test(query) && !this.sidesMatch) ||
      (query.includes("rate(cpu") && !this.isScrapedOften) ||
      (query.includes("status") && this.statusLabel !== "status") ||
      (query.includes('status="500"') && !this.hasIncident) ||
      // The counter is busy, so no restart can explain its absence.
      query.includes(" unless ");
    return isEmpty ? [] : this.#selected(query);
  }

  #promql(query: string, time: number): Response {
    const sample = (metric: object, value: number) => ({ metric, value: [time, String(value)] });
    const hosts = this.#matched(query);
    const probes = probesIn(query);
    let result = hosts
      .filter((host) => this.valueOf(host) > 90)
      .map((host) => sample({ host }, this.valueOf(host)));
    if (query === "vector(1)") result = [sample({}, 1)];
    else if (query.startsWith("absent")) result = hosts.length === 0 ? [sample({}, 1)] : [];
    else if (probes.length > 0)
      result = probes.flatMap(({ expression, labels }) => {
        const { length } = this.#matched(expression);
        return length === 0 ? [] : sample({ dc: this.dc, ...labels }, length);
      });
    const isPartial = this.server === "partial" && query !== "vector(1)";
    const data = { resultType: "vector", result: isPartial ? [] : result };
    return reply(JSON.stringify({ status: "success", ...(isPartial && { isPartial }), data }));
  }
}

/** A real `Response` needs the event loop for its body, and the simulator runs only microtasks. */
export function reply(text: string, status = 200, headers = {}): Response {
  const chunks = [new TextEncoder().encode(text)];
  const body = {
    cancel: async () => {},
    [Symbol.asyncIterator]: async function* () {
      yield* chunks;
    },
    getReader: () => ({ read: async () => ({ done: chunks.length === 0, value: chunks.pop() }) }),
  };
  return { status, ok: status < 300, headers: new Headers(headers), body, text: async () => text };
}
