/**
 * Every kind of source, with the same rows: the row `rN` has the time `N * ROW_MS` after the epoch,
 * and the row `always` is in every complete result. The mocks speak each server's HTTP protocol.
 */

export const EPOCH_MS = 1_700_000_000_000;
export const ROW_MS = 700;
export const EVERY_MS = 2_000;

export type Fault = "outage" | "hang" | "partial";

export interface Database {
  readonly name: string;
  /** The ID of its health alert, after `input:`. */
  readonly id: string;
  readonly config: string;
  /** A query node without a schedule. Its series have the tag `host`. */
  readonly query: string;
  readonly readsPeriods: boolean;
  /** True if it talks to a real server, whose responses take real time. */
  readonly isReal?: boolean;
  setFault(fault: Fault | undefined): void;
}

interface Mock extends Omit<Database, "setFault"> {
  /** The end of the period that a request reads. NaN for a probe. */
  stopOf(params: URLSearchParams, body: string): number;
  /** The start, if the request has one. */
  startOf?(params: URLSearchParams, body: string): number;
  bodyOf(hosts: readonly string[], ms: number, isPartial: boolean): string;
}

const iso = (ms: number): string => new Date(ms).toISOString();
const lines = (rows: readonly unknown[]): string =>
  rows.map((row) => `${JSON.stringify(row)}\n`).join("");
const form = (body: string, name: string): string => new URLSearchParams(body).get(name) ?? "";

const INFLUXDB = `[[influxdb]]\nname = "db"\nurls = ["http://127.0.0.1:1"]\nversion = 1\ntimeout = "3s"`;

function prometheus(name: string, type: string, query: string): Mock {
  return {
    name,
    id: "db",
    config: `[[prometheus]]\nname = "db"\ntype = "${type}"\nurl = "http://127.0.0.1:1"\ntimeout = "3s"\nwarm-up = "0s"`,
    query: `queryProm('${query}')`,
    readsPeriods: type !== "prometheus",
    stopOf: (_, body) =>
      Math.round(1000 * Number(form(body, "time"))) || Date.parse(form(body, "time")),
    bodyOf(hosts, ms, isPartial) {
      const result = hosts.map((host) => ({ metric: { host }, value: [ms / 1000, "1"] }));
      return JSON.stringify({
        status: "success",
        isPartial,
        data: { resultType: "vector", result },
      });
    },
  };
}

function sql(name: string, type: string, timeOf: (key: string) => Mock["stopOf"]): Mock {
  return {
    name,
    id: "sql:db",
    config: `[[sql]]\nname = "db"\ntype = "${type}"\nurl = "http://127.0.0.1:1/app"\ntimeout = "3s"`,
    query: "querySQL('SELECT host, v FROM t WHERE at >= $start AND at < $stop').tags('host')",
    readsPeriods: true,
    startOf: timeOf("start"),
    stopOf: timeOf("stop"),
    bodyOf: (hosts, _, isPartial) =>
      lines(hosts.map((host) => ({ host, v: 1 }))) + (isPartial ? '{"host":' : ""),
  };
}

const MOCKS: readonly Mock[] = [
  {
    name: "InfluxQL",
    id: "influxdb:db",
    config: INFLUXDB,
    query: "query('SELECT v FROM db.rp.m').period(2s).groupBy('host')",
    readsPeriods: false,
    stopOf: (params) => Date.parse(/time < '(.*?)'/.exec(params.get("q") ?? "")?.[1] ?? ""),
    bodyOf(hosts, ms, isPartial) {
      const series = hosts.map((host) => ({
        name: "m",
        tags: { host },
        columns: ["time", "v"],
        values: [[iso(ms), 1]],
      }));
      return lines([{ results: [{ series }] }, ...(isPartial ? [{ error: "shard is down" }] : [])]);
    },
  },
  {
    name: "Flux",
    id: "influxdb:db",
    config: INFLUXDB,
    query: `queryFlux('from(bucket: "b") |> range(start: -2s)').org('o')`,
    readsPeriods: false,
    stopOf: (params, body) => (params.has("q") ? Number.NaN : Date.parse(JSON.parse(body).now)),
    bodyOf: (hosts, ms, isPartial) =>
      [
        "#datatype,string,long,dateTime:RFC3339,double,string,string",
        "#group,false,false,false,false,true,true",
        "#default,_result,,,,,",
        ",result,table,_time,_value,_measurement,host",
        ...hosts.map((host, i) => `,,${i},${iso(ms)},1,m,${host}`),
        ...(isPartial
          ? ["", "#datatype,string,string", ",error,reference", ",shard is down,"]
          : []),
        "",
      ].join("\r\n"),
  },
  prometheus("PromQL", "prometheus", "errors > 0"),
  prometheus("Loki", "loki", 'count_over_time({app="a"} |= "error" [2s])'),
  {
    ...prometheus("VictoriaLogs", "victorialogs", "error | stats by (host) count()"),
    startOf: (_, body) => Date.parse(form(body, "start")),
  },
  sql(
    "InfluxDB 3 SQL",
    "influxdb3",
    (key) => (_, body) => Date.parse(JSON.parse(body).params[key]),
  ),
  sql(
    "ClickHouse",
    "clickhouse",
    (key) => (params) => Date.parse(`${params.get(`param_${key}`)}Z`),
  ),
];

/** The numbers of the rows in [startMs, stopMs). */
export function rowsBetween(startMs: number, stopMs: number): number[] {
  const [first, end] = [startMs, stopMs].map((ms) => Math.ceil((ms - EPOCH_MS) / ROW_MS));
  return Array.from({ length: end - first }, (_, i) => first + i);
}

let active: { readonly mock: Mock; readonly fault: Fault | undefined };

/** Stands in for `fetch`, and responds as the database whose `setFault` was called last. */
export async function respond(url: string, init: RequestInit): Promise<Response> {
  const { mock, fault } = active;
  if (fault === "outage") throw new Error("connection refused");
  if (fault === "hang")
    await new Promise((_, fail) =>
      init.signal.addEventListener("abort", () => fail(init.signal.reason)),
    );
  const body = Buffer.from(init.body ?? "").toString();
  const params = new URL(url).searchParams;
  const stopMs = mock.stopOf(params, body);
  if (Number.isNaN(stopMs))
    return new Response(params.has("q") ? '{"results":[{}]}' : mock.bodyOf([], 0, false));
  const startMs = mock.startOf?.(params, body) || stopMs - EVERY_MS;
  const hosts = rowsBetween(startMs, stopMs).map((n) => `r${n}`);
  const sent = fault === "partial" ? hosts.slice(0, 1) : [...hosts, "always"];
  return new Response(mock.bodyOf(sent, stopMs, fault === "partial"));
}

export const MOCKED_DATABASES: readonly Database[] = MOCKS.map((mock) => ({
  ...mock,
  setFault(fault) {
    active = { mock, fault };
  },
}));
