/**
 * In-memory fakes of the engine's I/O ports. Tests queue query results and inspect what nodes sent.
 *
 * Queries are parsed and formatted by the real code.
 */

import { BatchQuery } from "#clients/influx/batch-query.ts";
import { ColumnSeries } from "#clients/influx/column-series.ts";
import type {
  BatchSource,
  FluxSpec,
  HttpPoster,
  IoPorts,
  OpenPromQuery,
  OpenQuery,
  OpenUdf,
  PointSink,
  PointSinkSpec,
  PointTarget,
  PointWriter,
  PostEndpoint,
  PostRequest,
  PostResponse,
  PromSpec,
  QuerySpec,
  QueryStatus,
  ResultSeries,
  Scaler,
  ScalerSource,
  ScalerSpec,
  SideloadFiles,
  SideloadSource,
  TakeSeries,
  UdfReceiver,
  UdfSource,
  UdfSpec,
} from "#engine/io-ports.ts";
import { formatTime } from "#lib/time.ts";
import type { Point } from "#model/point.ts";
import { makeSeries } from "#model/series.ts";

/** One series of a query result. The first column is the time. */
export interface FakeSeries {
  readonly name: string;
  readonly tags?: Readonly<Record<string, string>>;
  readonly columns: readonly string[];
  readonly values: readonly (readonly unknown[])[];
}

/** Every point of a series. */
export function allPoints(series: ResultSeries): readonly Point[] {
  const points: Point[] = [];
  const cursor = series.points(makeSeries("", "", series.name, series.tags));
  for (let point = cursor.next(); point !== undefined; point = cursor.next()) points.push(point);
  return points;
}

/** The points of some rows, as a query gives them. */
export function pointsOf(
  columns: readonly string[],
  values: readonly (readonly unknown[])[],
): readonly Point[] {
  return allPoints(seriesOf({ name: "m", columns, values }));
}

export function seriesOf({ name, tags = {}, columns, values }: FakeSeries): ColumnSeries {
  const series = new ColumnSeries(name, tags);
  const specs = columns.map((column) =>
    column === "time" ? undefined : { name: column, numbers: "float" as const },
  );
  series.addRows(specs, columns.indexOf("time"), values);
  return series;
}

/** A query's behaviour: it returns series, fails, or hangs. */
export type FakeResult = (take: TakeSeries, signal: AbortSignal) => Promise<void>;

export function giving(...series: readonly FakeSeries[]): FakeResult {
  return async (take) => {
    for (const one of series) await take(seriesOf(one));
  };
}

export class FakeQueries implements BatchSource {
  jitterMs = 0;
  spreadsRuleGroups = false;
  /** The query texts in order. For Flux scripts, their `now`. */
  readonly asked: string[] = [];
  /** Queued results. If there are none, a query returns an empty result. */
  readonly answers: FakeResult[] = [];
  /** How each PromQL result ends. If there are none, results are complete. */
  readonly ends: QueryStatus[] = [];
  /** The names of the configured InfluxDBs. */
  readonly clusters = new Set([""]);

  query({ text, dimensions, fill, cluster }: QuerySpec): OpenQuery {
    this.#check(cluster);
    const query = new BatchQuery(text, { dimensions, fill });
    return {
      sources: query.sources,
      run: ({ start, stop, groupOffset }, take, signal) =>
        this.#answer(query.text(start, stop, groupOffset), take, signal),
    };
  }

  flux({ cluster }: FluxSpec): ReturnType<BatchSource["flux"]> {
    this.#check(cluster);
    return {
      run: ({ ms, ns }, take, signal) => this.#answer(formatTime(ms, ns), take, signal),
    };
  }

  prom({ text, cluster }: PromSpec): OpenPromQuery {
    this.#check(cluster);
    return {
      run: async ({ time: { ms, ns } }, take, signal) => {
        await this.#answer(`${formatTime(ms, ns)} ${text}`, take, signal);
        return this.ends.shift() ?? { isWhole: true, remarks: [] };
      },
    };
  }

  sql(): ReturnType<BatchSource["sql"]> {
    return {
      run: ({ stop: { ms, ns } }, take, signal) => this.#answer(formatTime(ms, ns), take, signal),
    };
  }

  #check(cluster: string): void {
    if (!this.clusters.has(cluster)) throw new Error(`no InfluxDB "${cluster}" is configured`);
  }

  async #answer(text: string, take: TakeSeries, signal: AbortSignal): Promise<void> {
    this.asked.push(text);
    await this.answers.shift()?.(take, signal);
  }
}

export class FakeWriter implements PointWriter {
  readonly opened: PointSinkSpec[] = [];
  /** `db.rp precision consistency: line`. */
  readonly lines: string[] = [];
  /** Makes sinks refuse points. */
  full = false;
  held: ReturnType<PointSink["held"]> = [];
  closed = 0;
  /** Delays closing the sinks. */
  closing: Promise<void> = Promise.resolve();

  open(spec: PointSinkSpec): PointSink {
    this.opened.push(spec);
    const counters = {
      points_written: 0,
      write_errors: 0,
      points_refused: 0,
      points_overflowed: 0,
      points_abandoned: 0,
    };
    return {
      counters,
      add: (target, line) => {
        if (this.full) {
          counters.points_overflowed++;
          return false;
        }
        counters.points_written++;
        this.lines.push(`${targetText(target)}: ${line}`);
        return true;
      },
      held: () => this.held,
      close: async () => {
        await this.closing;
        this.closed++;
      },
    };
  }
}

function targetText({ db, rp, precision, consistency }: PointTarget): string {
  return [`${db}.${rp}`, precision, consistency].filter((text) => text !== "").join(" ");
}

export class FakePosts implements HttpPoster {
  readonly endpoints = new Map<string, PostEndpoint>();
  readonly requests: PostRequest[] = [];
  /** Responds to a request. The default is a 2xx. */
  answer: (request: PostRequest, signal: AbortSignal) => Promise<PostResponse> = async () => ({
    status: 204,
    body: "",
  });

  endpoint(name: string): PostEndpoint | undefined {
    return this.endpoints.get(name);
  }

  post(request: PostRequest, signal: AbortSignal): Promise<PostResponse> {
    this.requests.push(request);
    return this.answer(request, signal);
  }
}

/** One set of files, whatever the source. */
export class FakeSideloads implements SideloadSource {
  readonly files = new Map<string, Readonly<Record<string, unknown>>>();
  version = 1;
  users = 0;

  open(_source: string): SideloadFiles {
    const all = this;
    this.users++;
    return {
      get version() {
        return all.version;
      },
      file: (path) => all.files.get(path),
      close: () => {
        all.users--;
      },
    };
  }
}

/** Fake UDFs. The test inspects their input and controls their output. */
export class FakeUdfs implements UdfSource {
  readonly opened: { readonly spec: UdfSpec; readonly receiver: UdfReceiver }[] = [];
  /** `group: fields` of points, `group: begin …` of batches, `finish`, `close`. */
  readonly given: string[] = [];
  full = false;
  nextState = new Uint8Array();
  behind: Promise<void> | undefined;

  open(spec: UdfSpec, receiver: UdfReceiver): OpenUdf {
    this.opened.push({ spec, receiver });
    const take = (text: string): boolean => {
      if (!this.full) this.given.push(text);
      return !this.full;
    };
    return {
      waiting: 0,
      point: (group, point) => take(`${group.id}: ${JSON.stringify(point.fields())}`),
      batch: (group, { name }, points) => take(`${group.id}: ${points.length} of ${name}`),
      state: () => Promise.resolve(this.nextState),
      finish: () => void this.given.push("finish"),
      close: async () => void this.given.push("close"),
    };
  }

  caughtUp(): Promise<void> | undefined {
    return this.behind;
  }
}

/** The duties of a standalone member. */
export const LONE_DUTIES = {
  share() {},
  end() {},
  actingFor: (): ReturnType<Scaler["duty"]> => "alone",
  done() {},
  times: () => Promise.resolve(new Map<string, number>()),
};

/** Fake workloads for autoscale nodes. */
export class FakeScalers implements ScalerSource {
  readonly opened: ScalerSpec[] = [];
  /** Replica counts by name. The default is 1. */
  readonly copies = new Map<string, number>();
  /** `size NAME`, `resize NAME COPIES`, `close`. */
  readonly asked: string[] = [];
  duty: ReturnType<Scaler["duty"]> = "alone";
  /** The last run time of each action. */
  readonly times = new Map<string, number>();
  /** The error with which requests fail; they succeed when it is absent. */
  error: Error | undefined;

  open(spec: ScalerSpec): Scaler {
    this.opened.push(spec);
    return {
      duty: () => this.duty,
      size: async ({ name }) => {
        this.asked.push(`size ${name}`);
        if (this.error !== undefined) throw this.error;
        return this.copies.get(name) ?? 1;
      },
      resize: async ({ name }, copies) => {
        this.asked.push(`resize ${name} ${copies}`);
        if (this.error !== undefined) throw this.error;
        this.copies.set(name, copies);
      },
      done: (what, atMs) => void this.times.set(what, atMs),
      times: async () => this.times,
      close: () => void this.asked.push("close"),
    };
  }
}

export class FakeIoPorts implements IoPorts {
  readonly queries = new FakeQueries();
  readonly points = new FakeWriter();
  readonly posts = new FakePosts();
  readonly sideloads = new FakeSideloads();
  readonly udfs = new FakeUdfs();
  readonly scalers = new FakeScalers();
}
