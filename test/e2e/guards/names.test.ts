/** The compiled program with names and values that people did not choose with its paths and files in mind. */

import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type LoneDaemon, startLone } from "#scripts/lab/lone-daemon.ts";
import { cli, mustRun, until } from "../../../scripts/lab/lab.ts";

const scratch = mkdtempSync(join(tmpdir(), "kapacitor-names-"));
const script = join(scratch, "t.tick");
/** Lines that the mock of InfluxDB took. */
const stored = new Set<string>();
let lone: LoneDaemon;

/** Refuses a tag value that ends in a backslash, as InfluxDB 1.8 does, and takes the other lines. */
const influxdb = Bun.serve({
  port: 0,
  hostname: "127.0.0.1",
  async fetch(request) {
    const headers = { "X-Influxdb-Version": "1.8.10" };
    const { pathname } = new URL(request.url);
    if (pathname === "/ping") return new Response(null, { status: 204, headers });
    if (pathname !== "/write")
      return Response.json({ results: [{ statement_id: 0 }] }, { headers });
    const lines = (await request.text()).trim().split("\n");
    const bad = lines.find((line) => line.includes("\\ n="));
    for (const line of lines) if (!line.includes("\\ n=")) stored.add(line);
    if (bad === undefined) return new Response(null, { status: 204, headers });
    const error = `partial write: unable to parse '${bad}': invalid tag format dropped=0`;
    return Response.json({ error }, { status: 400, headers });
  },
});

beforeAll(async () => {
  const sections = `[[influxdb]]
  enabled = true
  default = true
  name = "default"
  urls = ["http://127.0.0.1:${influxdb.port}"]
  disable-subscriptions = true`;
  lone = await startLone({ directory: join(scratch, "lone"), sections });
  writeFileSync(script, "stream|from()|log()");
});

afterAll(async () => {
  await lone?.close();
  await influxdb.stop(true);
  rmSync(scratch, { recursive: true });
});

const run = (...words: string[]) => cli("kapacitor", "-url", lone.url, ...words);
const must = (...words: string[]) => mustRun("kapacitor", "-url", lone.url, ...words);
const define = (id: string, path = script) => run("define", id, "-tick", path, "-dbrp", "d.r");

const tasks = (): readonly string[] =>
  JSON.parse(must("-output", "json", "list", "tasks")).tasks.map(({ id }: { id: string }) => id);

test("no task gets an ID that a path has no room for", async () => {
  must("define", "well", "-tick", script, "-dbrp", "d.r");
  for (const id of [".", ".."]) {
    expect([define(id).code, id]).toEqual([3, id]);
    const renamed = await fetch(`${lone.url}/kapacitor/v1/tasks/well`, {
      method: "PATCH",
      body: JSON.stringify({ id }),
    });
    expect(renamed.status).toBe(400);
  }
  expect(tasks()).toContain("well");
  expect(tasks()).not.toContain(".");
});

test("a topic and an event of any name are the ones that are named", async () => {
  const topics = ["rack", "rack/1", "rack%2F1", "rack 1?#"];
  const id = "disk /%2F";
  const path = join(scratch, "racks.tick");
  const alerts = topics.map(
    (topic) => `a|alert().id('${id}').crit(lambda: TRUE).topic('${topic}')`,
  );
  writeFileSync(path, `var a = stream|from().measurement('rack')\n${alerts.join("\n")}`);
  define("racks", path);
  must("enable", "racks");
  await fetch(`${lone.url}/write?db=d&rp=r`, { method: "POST", body: "rack v=1 1" });
  const left = (): readonly string[] =>
    topics.filter((topic) => run("show-topic", topic).stdout.includes(id));
  await until("all topics", () => left().length === topics.length);
  must("delete", "topics", "rack/1");
  expect(left()).toEqual(["rack", "rack%2F1", "rack 1?#"]);
});

test("a point that InfluxDB cannot take does not keep the others from it", async () => {
  const path = join(scratch, "out.tick");
  writeFileSync(
    path,
    `stream|from().measurement('m')|eval(lambda: "s").as('s').tags('s').keep('n')
    |influxDBOut().database('o').retentionPolicy('r').flushInterval(10ms)`,
  );
  define("out", path);
  must("enable", "out");
  const values = ["a", "\u001b[1mb\\", ...Array.from({ length: 10 }, (_, i) => `c${i}`)];
  const lines = values.map(
    (s, i) => `m s=${JSON.stringify(s).replace("\\u001b", "\u001b")},n=${i} ${i}`,
  );
  const body = lines.join("\n");
  const answer = await fetch(`${lone.url}/write?db=d&rp=r`, { method: "POST", body });
  expect(answer.status).toBe(204);
  await until("the eleven good ones", () => stored.size === 11);
  await until("the log names what is lost", () =>
    lone.log().includes("line protocol cannot hold the tag"),
  );
});
