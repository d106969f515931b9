/**
 * The compiled daemon with InfluxDB 2 and 3, which no Debian package has: servers that answer as their documentation says
 * (https://docs.influxdata.com/influxdb/v2/api/, https://docs.influxdata.com/influxdb3/core/api/).
 */

import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type LoneDaemon, startLone } from "#scripts/lab/lone-daemon.ts";
import { cli, mustRun, until } from "../../../scripts/lab/lab.ts";

const scratch = mkdtempSync(join(tmpdir(), "kapacitor-influxdb-"));
/** `METHOD path?query body` of requests with the right token, but for pings. */
const asked: string[] = [];

function serve(version: string, token: string, answer: (url: URL, body: string) => Response) {
  return Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    async fetch(request) {
      const url = new URL(request.url);
      if (request.headers.get("Authorization") !== `Token ${token}`) {
        return Response.json({ error: "the request was not authenticated" }, { status: 401 });
      }
      const headers = { "X-Influxdb-Version": version };
      if (url.pathname === "/ping") {
        return version.startsWith("3")
          ? Response.json({ version, revision: "83b589b883" })
          : new Response(null, { status: 204, headers });
      }
      const body = await request.text();
      asked.push(`${request.method} ${url.pathname}${decodeURIComponent(url.search)} ${body}`);
      return answer(url, body);
    },
  });
}

const CSV = `#datatype,string,long,dateTime:RFC3339,double,string,string
#group,false,false,false,false,true,true
#default,_result,,,,,
,result,table,_time,_value,_field,_measurement
,,0,2026-01-01T00:00:00Z,7,usage,cpu

`;
const two = serve("v2.7.12", "second", (url) =>
  url.pathname === "/api/v2/query" ? new Response(CSV) : new Response(null, { status: 204 }),
);
const three = serve("3.8.0", "third", (url) => {
  if (url.pathname !== "/query") return new Response(null, { status: 204 });
  const time = new Date(Date.now() - 1_000).toISOString();
  const series = {
    name: "cpu",
    tags: { host: "a" },
    columns: ["time", "usage"],
    values: [[time, 9]],
  };
  return new Response(
    `${JSON.stringify({ results: [{ statement_id: 0, series: [series] }] })}\r\n`,
  );
});
let daemon: LoneDaemon;

beforeAll(async () => {
  const sections = `[[influxdb]]
  enabled = true
  name = "two"
  default = true
  urls = ["http://127.0.0.1:${two.port}"]
  token = "second"
  organization = "ops"
  compression = "none"
[[influxdb]]
  enabled = true
  name = "three"
  urls = ["http://127.0.0.1:${three.port}"]
  token = "third"
  compression = "none"`;
  daemon = await startLone({ directory: join(scratch, "lone"), sections });
});
afterAll(async () => {
  await daemon?.close();
  await Promise.all([two.stop(true), three.stop(true)]);
  rmSync(scratch, { recursive: true });
});

async function run(id: string, script: string): Promise<void> {
  const path = join(scratch, `${id}.tick`);
  writeFileSync(path, script);
  mustRun("kapacitor", "-url", daemon.url, "define", id, "-tick", path);
  mustRun("kapacitor", "-url", daemon.url, "enable", id);
}

test("InfluxDB 3 is asked in InfluxQL, InfluxDB 2 in Flux, and each gets what came of the other", async () => {
  await run(
    "three",
    `dbrp "telegraf"."1w"
batch|query('SELECT usage FROM "telegraf"."1w"."cpu"').period(1m).every(200ms).groupBy('host').cluster('three')
    |influxDBOut().cluster('two').database('out').measurement('copy').flushInterval(100ms)`,
  );
  await run(
    "two",
    `dbrp "telegraf"."autogen"
batch|queryFlux('from(bucket: "telegraf") |> range(start: -1m)').every(200ms)
    |influxDBOut().cluster('three').database('out').create().flushInterval(100ms)`,
  );
  const seen = (beginning: string, end: string): Promise<void> =>
    until(
      beginning,
      () =>
        asked.some((line) => line.startsWith(beginning) && line.includes(end)) || asked.slice(-5),
    );
  await seen("POST /query?db=telegraf/1w&q=SELECT+usage+FROM+cpu", "");
  await seen("POST /api/v2/write?org=ops&bucket=out&precision=ns", "copy,host=a usage=9");
  await seen("POST /api/v2/query?org=ops", "from(bucket:");
  await seen(
    "POST /api/v3/write_lp?db=out&precision=nanosecond",
    "cpu usage=7 1767225600000000000",
  );
});

test("that they send no writes is reported once in the log, and by the doctor", async () => {
  await until("both notices", () => daemon.log().split("has no subscriptions").length === 3);
  const { stdout } = cli("kapacitorctl", "doctor", "-url", daemon.url);
  expect(stdout).toContain("no writes come from two (InfluxDB 2), three (InfluxDB 3)");
});

test("InfluxDB 2's replication and InfluxDB 3's clients feed a stream task", async () => {
  await run("stream", `dbrp "copied"."autogen"\nstream|from().groupBy('via')|httpOut('last')`);
  const write = async (path, body, headers = {}) =>
    expect((await fetch(daemon.url + path, { method: "POST", body, headers })).status).toBe(204);
  const replication = "/api/v2/write?bucket=copied%2Fautogen&org=0000000000000001";
  // InfluxDB validates a new replication with an empty write.
  await write(replication, "", { Authorization: "Token any" });
  await write(replication, Bun.gzipSync("m,via=v2 v=1 1767225600000000000\n"), {
    Authorization: "Token any",
    "Content-Encoding": "gzip",
  });
  for (const zeros of [0, 3, 6, 9])
    await write(
      "/api/v3/write_lp?db=copied",
      `# batch 1\nm,via=${zeros} v=1 1767225600${"0".repeat(zeros)}\n`,
    );
  const { series } = await (await fetch(`${daemon.url}/kapacitor/v1/tasks/stream/last`)).json();
  expect(series.map(({ values }) => values[0][0])).toEqual(Array(5).fill("2026-01-01T00:00:00Z"));
});
