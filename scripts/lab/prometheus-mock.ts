/**
 * A mock of the Prometheus query API.
 *
 * It evaluates only a metric name, optionally compared with a value. Tests supply any other
 * response.
 */

export interface MockQuery {
  readonly path: string;
  readonly params: URLSearchParams;
  readonly headers: Headers;
}

export interface MockSeries {
  readonly metric: Readonly<Record<string, string>>;
  /** The sample value in the API's notation: `0.5`, `NaN` or `+Inf`. */
  readonly value: string;
}

export class PrometheusMock {
  readonly questions: MockQuery[] = [];
  /** The series that exist now. */
  series: readonly MockSeries[] = [];
  /** Extra response properties, such as `warnings` and `isPartial`. */
  beside: Readonly<Record<string, unknown>> = {};
  /** Overrides the default response. */
  answer: ((question: MockQuery) => Response | Promise<Response> | undefined) | undefined;
  readonly #server: Bun.Server<undefined>;

  constructor() {
    this.#server = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      idleTimeout: 0,
      fetch: async (request) => {
        const { pathname: path, search } = new URL(request.url);
        const params = new URLSearchParams(search || (await request.text()));
        const question = { path, params, headers: request.headers };
        this.questions.push(question);
        return this.answer?.(question) ?? this.#usual(question);
      },
    });
  }

  get url(): string {
    return `http://127.0.0.1:${this.#server.port}`;
  }

  async close(): Promise<void> {
    await this.#server.stop(true);
  }

  #usual({ path, params }: MockQuery): Response {
    if (path.startsWith("/api/v1/label")) return this.#names(params.get("match[]"));
    const asked = params.get("query") ?? "";
    const time = Number(params.get("time") ?? params.get("end"));
    const [name = "", equal] = asked.split(" == ");
    const found = this.series.filter(
      ({ metric, value }) => metric["__name__"] === name && (equal ?? value) === value,
    );
    const named = asked === "vector(1)" ? [{ metric: {}, value: "1" }] : found;
    const isRange = path.endsWith("/query_range");
    const [start, step] = [Number(params.get("start")), Number(params.get("step"))];
    const count = isRange ? Math.floor((time - start) / step) + 1 : 1;
    const times = Array.from({ length: count }, (_, i) => start + i * step);
    const result = named.map(({ metric, value }) =>
      isRange
        ? { metric, values: times.map((at) => [at, value]) }
        : { metric, value: [time, value] },
    );
    const resultType = isRange ? "matrix" : "vector";
    return Response.json({ status: "success", data: { resultType, result }, ...this.beside });
  }

  /** Lists the metric names, or the label names of the selected metric. */
  #names(selector: string | null): Response {
    const found = this.series.flatMap(({ metric }) => {
      const name = metric["__name__"] ?? "";
      if (selector === null) return name;
      return selector === `{__name__="${name}"}` ? Object.keys(metric) : [];
    });
    return Response.json({ status: "success", data: [...new Set(found)].sort() });
  }
}
