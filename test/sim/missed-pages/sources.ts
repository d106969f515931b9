/** Four hosts, and the databases that serve their data over the real wire formats. */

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
  hasIncident = false;
  server: "up" | "down" | "hangs" | "denies" | "login-page" | "overloaded" | "partial" = "up";

  valueOf(host: string): number {
    return this.hasIncident && host === VICTIM ? 99 : 1;
  }

  lines(nowMs: number): string {
    return this.hosts
      .map((host) => {
        const field = this.renamed.includes(host) ? "usage" : "v";
        const value = this.sendsStrings ? `"${this.valueOf(host)}"` : this.valueOf(host);
        return `${this.name},dc=${this.dc},host=${host} ${field}=${value} ${nowMs - this.lagMs}`;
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

  #promql(query: string, time: number): Response {
    const sample = (metric: object, value: number) => ({ metric, value: [time, String(value)] });
    const hosts = this.#selected(query);
    const probes = [...query.matchAll(/count\((.*?)\), "(\w+)", "(\d+)"/g)];
    let result = hosts
      .filter((host) => this.valueOf(host) > 90)
      .map((host) => sample({ host }, this.valueOf(host)));
    if (query === "vector(1)") result = [sample({}, 1)];
    else if (query.startsWith("absent")) result = hosts.length === 0 ? [sample({}, 1)] : [];
    else if (probes.length > 0)
      result = probes.flatMap(([, selector, label, index]) => {
        const { length } = this.#selected(selector);
        return length === 0 ? [] : sample({ [label]: index }, length);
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
