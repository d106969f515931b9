/**
 * The I/O ports that nodes use besides alerts: databases, HTTP posts, sideload files, UDFs and
 * autoscalers.
 *
 * The engine never opens a socket or a file. `daemon/adapters/engine-adapters.ts` implements these
 * ports, and tests use fakes. `open` validates as much as possible, and a throw prevents the task
 * from starting. Later failures reject or are counted.
 */

import type { DurationNs } from "#lib/int64.ts";
import type { Time } from "#lib/time.ts";
import type { Dbrp } from "#model/dbrp.ts";
import type { Dimensions, Group } from "#model/group.ts";
import type { LinePrecision } from "#model/line-protocol/format.ts";
import type { Point } from "#model/point.ts";
import type { Series } from "#model/series.ts";
import type { TickValue } from "#tick/environment.ts";
import type { BatchBegin } from "./receiver.ts";

/** The configuration has no InfluxDB of this name, or has switched it off; "" = the default one. */
export class UnknownInfluxdb extends Error {
  override name = "UnknownInfluxdb";

  constructor(cluster: string) {
    const which = cluster === "" ? "" : ` ${JSON.stringify(cluster)}`;
    super(`no InfluxDB${which} is configured and enabled`);
  }
}

/** One argument of a query's `.groupBy()`. */
export type QueryDimension =
  | { readonly kind: "tag"; readonly name: string }
  | { readonly kind: "all" }
  | { readonly kind: "time"; readonly interval: DurationNs; readonly offset: DurationNs };

export interface QuerySpec {
  readonly text: string;
  readonly dimensions: readonly QueryDimension[];
  /** `undefined`: none given. */
  readonly fill: string | number | undefined;
  /** Name of an InfluxDB; "" = the default one. */
  readonly cluster: string;
}

export interface FluxSpec {
  readonly text: string;
  /** Name of an InfluxDB; "" = the default one. */
  readonly cluster: string;
  /** At most one is not empty. */
  readonly org: string;
  readonly orgId: string;
}

/** A PromQL query. */
export interface PromSpec {
  readonly text: string;
  /** Name of a `[[prometheus]]`; "" = the default one. */
  readonly cluster: string;
}

export interface PromRange {
  /** The moment that the query is about, or the end of the range. */
  readonly time: Time;
  /** The number of steps and the step size of a range query. Absent for an instant query. */
  readonly steps?: { readonly count: number; readonly distance: DurationNs };
}

/** A query error. It is retryable if the database did not respond. */
export interface Retryable {
  readonly retryable: boolean;
}

/** The status of a finished query. */
export interface QueryStatus {
  /** True if the result is complete, so that alerts of missing series can be resolved. */
  readonly isWhole: boolean;
  /** Notes and warnings of the database about the result. */
  readonly remarks: readonly string[];
}

/**
 * All rows of one series that a query gave; they become a batch. Rows without any value are left
 * out.
 */
export interface ResultSeries {
  readonly name: string;
  readonly tags: Readonly<Record<string, string>>;
  /** Number of points. */
  readonly size: number;
  /** The latest time of any point; `undefined` without points. */
  readonly latest: Time | undefined;
  /** Makes the points, in the order of the rows, as they are asked for. */
  points(series: Series): PointCursor;
}

/** Gives one point after the other, then `undefined`. */
export interface PointCursor {
  next(): Point | undefined;
}

/** Receives each series in turn. The query waits for the returned promise. */
export type TakeSeries = (series: ResultSeries) => Promise<void>;

export interface OpenQuery {
  /** Database and retention policy of every source. */
  readonly sources: readonly Dbrp[];
  /**
   * Runs it for [start, stop). Rejects when it failed; the series taken until then are complete.
   */
  run(range: QueryRange, take: TakeSeries, signal: AbortSignal): Promise<void>;
}

export interface QueryRange {
  readonly start: Time;
  readonly stop: Time;
  /** Replaces the offset of the time dimension. */
  readonly groupOffset: DurationNs | undefined;
}

export interface OpenFluxQuery {
  /** Runs the query with the given time as Flux's `now`. */
  run(now: Time, take: TakeSeries, signal: AbortSignal): Promise<void>;
}

export interface OpenPromQuery {
  /**
   * Rejects when it failed; the series taken until then are complete. `undefined`: no query was
   * sent.
   */
  run(range: PromRange, take: TakeSeries, signal: AbortSignal): Promise<QueryStatus | undefined>;
}

export interface BatchSource {
  /**
   * The longest random delay of a node's queries, ms, so that many tasks do not ask immediately; 0
   * = off.
   */
  readonly jitterMs: number;
  /**
   * Throws `Error` with upstream's text when the query is not allowed or there is no such InfluxDB.
   */
  query(spec: QuerySpec): OpenQuery;
  flux(spec: FluxSpec): OpenFluxQuery;
  /** Throws `Error` when there is no such database. */
  prom(spec: PromSpec): OpenPromQuery;
  /** The configured external labels of the named Prometheus. */
  externalLabels?(cluster: string): Readonly<Record<string, string>>;
}

export interface PointSinkSpec {
  /** Name of an InfluxDB; "" = the default one. */
  readonly cluster: string;
  /** Points per write; at least 1. */
  readonly buffer: number;
  /** ms; at least 1. */
  readonly flushIntervalMs: number;
  /**
   * The database to make before the first write, with its retention policy ("" = InfluxDB's own).
   */
  readonly create: Dbrp | undefined;
  /** Names the node in log lines. */
  readonly task: string;
  readonly node: string;
}

export interface PointTarget {
  readonly db: string;
  readonly rp: string;
  readonly precision: LinePrecision;
  readonly consistency: string;
}

/** A sink's cumulative counters, named as in the node statistics. */
export interface PointSinkCounters {
  readonly points_written: number;
  /** Failed attempts; an attempt may be repeated. */
  readonly write_errors: number;
  /** Lost: InfluxDB rejected them. */
  readonly points_refused: number;
  /** Lost: the buffer was full. */
  readonly points_overflowed: number;
  /** Lost: still buffered when the task's stop timed out. */
  readonly points_abandoned: number;
}

export interface PointSink {
  readonly counters: PointSinkCounters;
  /** Takes one line without line end; false when it was dropped (counted). Never waits. */
  add(target: PointTarget, line: string): boolean;
  /** Flushes the buffer, with a timeout. */
  close(): Promise<void>;
}

export interface PointWriter {
  /** Throws `Error` when there is no such InfluxDB. */
  open(spec: PointSinkSpec): PointSink;
}

/** A `[[httppost]]` element as a post needs it. */
export interface PostEndpoint {
  /** Template of the URL. */
  readonly url: string;
  /** Includes the `Authorization` header. */
  readonly headers: Readonly<Record<string, string>>;
  /** Template of the body; "" = JSON. */
  readonly rowTemplate: string;
}

export interface PostRequest {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  /** ms; 0 = the port's own limit. */
  readonly timeoutMs: number;
}

export interface PostResponse {
  readonly status: number;
  /** The beginning of the body. */
  readonly body: string;
}

export interface HttpPoster {
  /**
   * The endpoint as it is configured now; `undefined` when there is none. Throws when its file is
   * unreadable.
   */
  endpoint(name: string): PostEndpoint | undefined;
  /**
   * Resolves for any HTTP status, and rejects if there is no response. Errors contain no secrets.
   */
  post(request: PostRequest, signal: AbortSignal): Promise<PostResponse>;
}

/** A value in a sideload file. It is not necessarily a scalar. */
export type SideloadValue = unknown;

/** The files of one source, read into memory. */
export interface SideloadFiles {
  /** Changes whenever the files were read again. */
  readonly version: number;
  /** The values of a file by key; `undefined` when there is no such file. */
  file(path: string): Readonly<Record<string, SideloadValue>> | undefined;
  /** Releases the task's reference to the files. */
  close(): void;
}

export interface SideloadSource {
  /**
   * Opens a source, which all tasks share. Throws if it cannot be read or has not been loaded in
   * time.
   */
  open(source: string): SideloadFiles;
}

/** The type of an argument of a UDF's option. */
export type UdfValueType = "bool" | "int" | "float" | "string" | "duration";

/** The description that a UDF gives of itself. */
export interface UdfInfo {
  readonly wants: "stream" | "batch";
  readonly provides: "stream" | "batch";
  /** Types of the arguments by option. */
  readonly options: ReadonlyMap<string, readonly UdfValueType[]>;
}

export interface UdfOption {
  readonly name: string;
  readonly values: readonly UdfArgument[];
}

export type UdfArgument = Extract<TickValue, { readonly kind: UdfValueType }>;

export interface UdfSpec {
  readonly name: string;
  readonly task: string;
  readonly node: string;
  readonly options: readonly UdfOption[];
  /** The state that the UDF saved when it last ran; empty = none. */
  readonly state: Uint8Array;
  /** The time to wait before the program is started, ms. */
  readonly delayMs: number;
}

/** A batch that a UDF gave. */
export interface UdfBatch {
  readonly begin: BatchBegin;
  /** The group's tags, and whether it is grouped by name too. */
  readonly tags: Readonly<Record<string, string>>;
  readonly byName: boolean;
  readonly points: readonly Point[];
}

/** Receives a UDF's output in order. It is never called synchronously from an `OpenUdf` method. */
export interface UdfReceiver {
  point(point: Point, dimensions: Dimensions): void;
  batch(batch: UdfBatch): void;
  /** The UDF has sent all output and exited. No more calls follow. */
  ended(): void;
  /** The program has taken its options and state, and reads points. */
  ready(): void;
  /**
   * The UDF crashed, exited early or timed out. `refused` means that it rejected the script's
   * options. No more calls follow.
   */
  failed(error: Error, why: "broken" | "refused"): void;
}

/** A running UDF instance for one node. */
export interface OpenUdf {
  /** Bytes that it has not read yet. */
  readonly waiting: number;
  /**
   * Takes a point; false when too many bytes wait. Throws `Error` for a value that cannot be sent.
   */
  point(group: Group, point: Point): boolean;
  /** Like `point`, for a whole batch. */
  batch(group: Group, begin: BatchBegin, points: readonly Point[]): boolean;
  /** Requests a snapshot of the UDF's state. Rejects if the UDF has exited. */
  state(): Promise<Uint8Array>;
  /** There will be no more input. */
  finish(): void;
  /** Stops the UDF, and kills it after a timeout. Never rejects. */
  close(): Promise<void>;
}

export interface UdfSource {
  /** Starts the program; the receiver gets its errors. */
  open(spec: UdfSpec, receiver: UdfReceiver): OpenUdf;
  /**
   * Returns a promise that resolves when lagging UDFs have caught up, or `undefined` if none is
   * lagging.
   */
  caughtUp(): Promise<void> | undefined;
}

/** A resource that an autoscale node scales. Properties that do not apply are "". */
export interface ScaledResource {
  readonly namespace: string;
  /** `deployments` and the like. */
  readonly kind: string;
  readonly name: string;
}

export interface ScalerSpec {
  readonly target: "kubernetes" | "swarm" | "ec2";
  /** `id` of the section's element. */
  readonly cluster: string;
  readonly task: string;
  readonly node: string;
  /** True in a replay, which does not coordinate with other members. */
  readonly isReplay: boolean;
}

export interface Scaler {
  /**
   * This member's role. `alone`: no other member runs the task. `first`: this member scales.
   * `other`: another member scales, or the role is not known yet.
   */
  duty(): "alone" | "first" | "other";
  /** Fetches the currently configured number of replicas. */
  size(resource: ScaledResource, signal: AbortSignal): Promise<number>;
  resize(resource: ScaledResource, copies: number, signal: AbortSignal): Promise<void>;
  /** Reports a scaling action and its data time, in ms, to the other members. */
  done(what: string, atMs: number): void;
  /** The time of each action's last execution on any member. Never rejects. */
  times(): Promise<ReadonlyMap<string, number>>;
  close(): void;
}

export interface ScalerSource {
  /** Throws `Error` when there is no such element. */
  open(spec: ScalerSpec): Scaler;
}

/** All I/O ports that nodes can use. */
export interface IoPorts {
  readonly queries: BatchSource;
  readonly points: PointWriter;
  readonly posts: HttpPoster;
  readonly sideloads: SideloadSource;
  readonly udfs: UdfSource;
  readonly scalers: ScalerSource;
}
