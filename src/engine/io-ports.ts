/**
 * The outside services that nodes use besides alerts: databases, HTTP posts, files of values, programs of the user, and clusters
 * whose services they scale.
 *
 * The core never opens a socket or a file; `daemon/adapters/engine-adapters.ts` implements these ports out of the
 * configuration and the clients, tests out of plain objects. `open` checks everything that can be checked early (a throw
 * refuses the task); a later failure rejects or is counted.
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

/** A question in PromQL. */
export interface PromSpec {
  readonly text: string;
  /** Name of a `[[prometheus]]`; "" = the default one. */
  readonly cluster: string;
}

export interface PromRange {
  /** The moment that the query is about, or the end of the range. */
  readonly time: Time;
  /** Of a range: how many points, and their distance; absent: one moment is asked about. */
  readonly steps?: { readonly count: number; readonly distance: DurationNs };
}

/** An error of a query. A database that gave no answer may give one later. */
export interface Retryable {
  readonly retryable: boolean;
}

/** The end of a database's answer to a query. */
export interface AnswerEnd {
  /** True when the answer has all series that exist: alerts of missing ones are over. */
  readonly isWhole: boolean;
  /** Notes and warnings of the database about the answer. */
  readonly remarks: readonly string[];
}

/** All rows of one series that a query gave; they become a batch. Rows without any value are left out. */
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

/** Takes one series after the other; the query waits until it has been taken. */
export type TakeSeries = (series: ResultSeries) => Promise<void>;

export interface OpenQuery {
  /** Database and retention policy of every source. */
  readonly sources: readonly Dbrp[];
  /** Runs it for [start, stop). Rejects when it failed; the series taken until then are complete. */
  run(range: QueryRange, take: TakeSeries, signal: AbortSignal): Promise<void>;
}

export interface QueryRange {
  readonly start: Time;
  readonly stop: Time;
  /** Replaces the offset of the time dimension. */
  readonly groupOffset: DurationNs | undefined;
}

export interface OpenFluxQuery {
  /** Runs it with this as its `now`. */
  run(now: Time, take: TakeSeries, signal: AbortSignal): Promise<void>;
}

export interface OpenPromQuery {
  /** Rejects when it failed; the series taken until then are complete. `undefined`: no query was sent. */
  run(range: PromRange, take: TakeSeries, signal: AbortSignal): Promise<AnswerEnd | undefined>;
}

export interface BatchSource {
  /** The longest random delay of a node's queries, ms, so that many tasks do not ask at once; 0 = off. */
  readonly jitterMs: number;
  /** Throws `Error` with the original's text when the query is not allowed or there is no such InfluxDB. */
  query(spec: QuerySpec): OpenQuery;
  flux(spec: FluxSpec): OpenFluxQuery;
  /** Throws `Error` when there is no such database. */
  prom(spec: PromSpec): OpenPromQuery;
  /** Labels of a Prometheus that its series lack, by its name in the configuration. */
  externalLabels?(cluster: string): Readonly<Record<string, string>>;
}

export interface PointSinkSpec {
  /** Name of an InfluxDB; "" = the default one. */
  readonly cluster: string;
  /** Points per write; at least 1. */
  readonly buffer: number;
  /** ms; at least 1. */
  readonly flushIntervalMs: number;
  /** The database to make before the first write, with its retention policy ("" = InfluxDB's own). */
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

/** Figures of a sink, cumulative, under the names that node statistics show. */
export interface PointSinkCounters {
  readonly points_written: number;
  /** Failed attempts; an attempt may be repeated. */
  readonly write_errors: number;
  /** Lost: InfluxDB refused them. */
  readonly points_refused: number;
  /** Lost: the buffer was full. */
  readonly points_overflowed: number;
  /** Lost: still waiting when the task had stopped long enough. */
  readonly points_abandoned: number;
}

export interface PointSink {
  readonly counters: PointSinkCounters;
  /** Takes one line without line end; false when it was dropped (counted). Never waits. */
  add(target: PointTarget, line: string): boolean;
  /** Writes what waits, for a bounded time. */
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
  /** With the authorization. */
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

export interface PostAnswer {
  readonly status: number;
  /** The beginning of the body. */
  readonly body: string;
}

export interface HttpPoster {
  /** The endpoint as it is configured now; `undefined` when there is none. Throws when its file is unreadable. */
  endpoint(name: string): PostEndpoint | undefined;
  /** Rejects when there was no answer; any status is an answer. Error texts hold no secrets. */
  post(request: PostRequest, signal: AbortSignal): Promise<PostAnswer>;
}

/** A value of a sideload file: a scalar, or something that is none. */
export type SideloadValue = unknown;

/** The files of one source, read into memory. */
export interface SideloadFiles {
  /** Changes whenever the files were read anew. */
  readonly version: number;
  /** The values of a file by key; `undefined` when there is no such file. */
  file(path: string): Readonly<Record<string, SideloadValue>> | undefined;
  /** The task does not need them any more. */
  close(): void;
}

export interface SideloadSource {
  /** Opens a source, shared with all that have it open. Throws `Error` when it cannot be read, or not so fast. */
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

/** Where goes what a UDF gives, in order; never called within a call of `OpenUdf`. */
export interface UdfReceiver {
  point(point: Point, dimensions: Dimensions): void;
  batch(batch: UdfBatch): void;
  /** It has given everything and is gone. Nothing follows. */
  ended(): void;
  /** The program has taken its options and state, and reads points. */
  ready(): void;
  /** It broke, went away early or does not answer. Nothing follows. `refused`: it does not take the options of the script. */
  failed(error: Error, why: "broken" | "refused"): void;
}

/** A UDF at work for one node. */
export interface OpenUdf {
  /** Bytes that it has not read yet. */
  readonly waiting: number;
  /** Takes a point; false when too many bytes wait. Throws `Error` for a value that cannot be sent. */
  point(group: Group, point: Point): boolean;
  /** The same for a whole batch. */
  batch(group: Group, begin: BatchBegin, points: readonly Point[]): boolean;
  /** The state that the program would need to go on later. Rejects when the program is gone. */
  state(): Promise<Uint8Array>;
  /** There will be no more input. */
  finish(): void;
  /** Ends it, by force if it takes long. Does not reject. */
  close(): Promise<void>;
}

export interface UdfSource {
  /** Starts the program; the receiver gets its errors. */
  open(spec: UdfSpec, receiver: UdfReceiver): OpenUdf;
  /** Resolves when no UDF is far behind any more; `undefined`: none is. */
  caughtUp(): Promise<void> | undefined;
}

/** Something that runs in copies, as autoscale nodes name it. Parts that its kind has not are "". */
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
  /** True in a replay, which is nobody else's business. */
  readonly isReplay: boolean;
}

export interface Scaler {
  /**
   * Of the members that run the task one scales. `alone`: no other runs it; `first`: this one does it; `other`: another
   * does, or it is not known yet.
   */
  duty(): "alone" | "first" | "other";
  /** The number of copies that should run at present. Rejects when it cannot be found out. */
  size(resource: ScaledResource, signal: AbortSignal): Promise<number>;
  resize(resource: ScaledResource, copies: number, signal: AbortSignal): Promise<void>;
  /** Reports to the other members what was done, and when by the data's time, ms. */
  done(what: string, atMs: number): void;
  /** When any member last did what. Does not reject. */
  times(): Promise<ReadonlyMap<string, number>>;
  close(): void;
}

export interface ScalerSource {
  /** Throws `Error` when there is no such element. */
  open(spec: ScalerSpec): Scaler;
}

/** The outside as nodes see it. */
export interface OutsidePorts {
  readonly queries: BatchSource;
  readonly points: PointWriter;
  readonly posts: HttpPoster;
  readonly sideloads: SideloadSource;
  readonly udfs: UdfSource;
  readonly scalers: ScalerSource;
}
