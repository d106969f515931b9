/** Each output of a real Telegraf that the manual names, and its `kapacitor` input. */

import { afterEach, describe, expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { expected, point, TestCluster } from "#scripts/lab/cluster-lab.ts";
import { freePort, mustRun, until } from "#scripts/lab/lab.ts";
import { startLone } from "#scripts/lab/lone-daemon.ts";
import { withOperatorToken } from "#scripts/lab/operator.ts";
import { startRelay, startTelegraf, telegrafMissing } from "#scripts/lab/real-telegraf.ts";
import { cleanUp, openDirectory, undo } from "../influxdb/influx-lab.ts";

/** Each output writes the tag `host` with its own name, so that one server can tell them apart. */
const OUTPUTS = {
  influxdb: (url, { user, password } = {}) => `[[outputs.influxdb]]
  urls = ["${url}"]
  database = "telegraf"
  skip_database_creation = true
  ${user ? `username = "${user}"\npassword = "${password}"` : ""}`,
  influxdb_v2: (url, { user, password } = {}) => `[[outputs.influxdb_v2]]
  urls = ["${url}"]
  bucket = "telegraf/autogen"
  organization = "ignored"
  token = "${user ? `${user}:${password}` : ""}"`,
  influxdb_v3: (url, { user, password } = {}) => `[[outputs.influxdb_v3]]
  urls = ["${url}"]
  database = "telegraf"
  token = "${user ? `${user}:${password}` : ""}"`,
  http: (url, { user, password } = {}) => `[[outputs.http]]
  url = "${url}/write?db=telegraf"
  content_encoding = "gzip"
  non_retryable_statuscodes = [400]
  ${user ? `username = "${user}"\npassword = "${password}"` : ""}`,
};
const NAMES = Object.keys(OUTPUTS);

const allOutputs = (url, account?) =>
  NAMES.map((name) => `${OUTPUTS[name](url, account)}\n  tagpass = { host = ["${name}"] }`).join(
    "\n",
  );

/** Counts each host's points, and publishes the count when a point has `v = -1`. */
const COUNT = `dbrp "telegraf"."autogen"
stream
    |from().measurement('counted').groupBy('host')
    |stateCount(lambda: TRUE)
    |where(lambda: "v" < 0)
    |alert().id('count {{ index .Tags "host" }}').message('{{ index .Fields "state_count" }}')
        .crit(lambda: TRUE).topic('t')`;

describe.skipIf(telegrafMissing() !== undefined)("a real Telegraf", () => {
  afterEach(cleanUp);

  async function define(url, id, script, headers = {}) {
    const body = JSON.stringify({ id, script, status: "enabled" });
    const response = await fetch(`${url}/kapacitor/v1/tasks`, { method: "POST", body, headers });
    expect(await response.json()).toMatchObject({ executing: true });
  }

  async function open(outputs = allOutputs, sections = "") {
    const server = await TestCluster.open({ members: 1, sections });
    undo.push(() => server.close());
    const { url } = server.at(0).process;
    await define(url, "count", COUNT);
    const telegraf = await startRelay(outputs(url));
    undo.push(() => telegraf.process.close());
    let second = 0;
    const now = Date.now();
    return {
      server,
      telegraf,
      /** Writes points that are counted for each host. */
      count(points, hosts = NAMES, v = 0) {
        const times = Array.from({ length: points }, () => `${now + ++second}000000`);
        return telegraf.write(
          times.flatMap((time) => hosts.map((host) => `counted,host=${host} v=${v} ${time}`)),
        );
      },
      /** Returns how many points of each host were evaluated. */
      async counts(hosts = NAMES) {
        await this.count(1, hosts, -1);
        const counts = () => server.webhook.received.filter(({ id }) => id.startsWith("count "));
        await until("all counts arrive", () => counts().length >= hosts.length || counts());
        return Object.fromEntries(counts().map(({ id, message }) => [id.slice(6), message - 1]));
      },
    };
  }

  const each = (value) => Object.fromEntries(NAMES.map((name) => [name, value]));
  const points = (level, second) => NAMES.map((name) => point(name, level, second).trim());
  const alerts = (level, second) => NAMES.map((name) => expected(name, level, second));

  /** Waits until Telegraf has logged the error for each output. */
  const failed = (telegraf, error: RegExp) =>
    until(`each output logs ${error}`, () => {
      const lines = telegraf.process
        .log()
        .split("\n")
        .filter((line) => error.test(line));
      const left = NAMES.filter(
        (name) =>
          !lines.some(
            (line) => line.includes(`outputs.${name}]`) || line.includes(`outputs.${name}:`),
          ),
      );
      return left.length === 0 || left;
    });

  test("raises and resolves an alert through each HTTP output, without an error", async () => {
    const { server, telegraf } = await open();
    await telegraf.write([...points("CRITICAL", 1), ...points("OK", 2)]);
    const all = [...alerts("CRITICAL", 1), ...alerts("OK", 2)].sort();
    expect(await server.arrivals(all)).toEqual(all);
    expect(telegraf.process.log()).not.toMatch(/ E! /);
  });

  test("delivers the incident that it buffered while the server was down", async () => {
    const site = await open();
    await site.server.at(0).process.kill("SIGTERM");
    await site.telegraf.write(points("CRITICAL", 1));
    await site.count(2_500);
    await site.telegraf.write(points("OK", 2));
    await failed(site.telegraf, /connection refused/);
    await site.server.at(0).process.start();
    await site.server.arrivals([...alerts("CRITICAL", 1), ...alerts("OK", 2)]);
    expect(await site.counts()).toEqual(each(2_500));
    expect(site.server.webhook.received).toHaveLength(3 * NAMES.length);
  });

  test("has each point evaluated once when it times out on a stalled server, and resends", async () => {
    const site = await open();
    await site.count(10);
    await site.telegraf.write(points("CRITICAL", 1));
    await site.server.arrivals(alerts("CRITICAL", 1));
    await site.server.at(0).process.kill("SIGSTOP");
    await site.count(10);
    await failed(site.telegraf, /Timeout exceeded|deadline exceeded/);
    await site.count(10);
    await site.server.at(0).process.kill("SIGCONT");
    expect(await site.counts()).toEqual(each(30));
  });

  test("has each point evaluated once when an overloaded server responds with 503", async () => {
    const site = await open();
    const { url } = site.server.at(0).process;
    const costly = "|window().periodCount(2000).everyCount(1)|percentile('v', 50.0)";
    await define(
      url,
      "costly",
      `dbrp "telegraf"."autogen"\nstream|from().measurement('flood')${costly}`,
    );
    let isFlooding = true;
    let n = 0;
    const flooder = async () => {
      while (isFlooding) {
        const body = Array.from({ length: 5_000 }, () => `flood v=${(++n * 7919) % 1009}`).join(
          "\n",
        );
        const headers = { "User-Agent": "Telegraf/1.39.3" };
        await (await fetch(`${url}/write?db=telegraf`, { method: "POST", body, headers })).text();
        await Bun.sleep(50);
      }
    };
    const flood = Array.from({ length: 16 }, flooder);
    let written = 0;
    const writing = (async () => {
      for (; isFlooding; written++) {
        // A faster machine needs more writers to be overloaded.
        flood.push(flooder());
        await site.count(1);
        await Bun.sleep(200);
      }
    })();
    try {
      await failed(site.telegraf, /503|overloaded/);
    } finally {
      isFlooding = false;
      await writing;
      await Promise.all(flood);
    }
    expect(await site.counts()).toEqual(each(written));
  });

  test("with concurrent_writes, has each point evaluated once", async () => {
    const site = await open((url) => `${OUTPUTS.influxdb_v2(url)}\n  concurrent_writes = 4`);
    const hosts = Array.from({ length: 50 }, (_, i) => `host${i}`);
    await site.count(100, hosts);
    await site.telegraf.write(hosts.map((host) => point(host, "CRITICAL", 1).trim()));
    await site.server.arrivals(hosts.map((host) => expected(host, "CRITICAL", 1)));
    // The parts of one batch arrive in any order, so the last point must be in a later batch.
    await site.telegraf.write(hosts.map((host) => point(host, "OK", 2).trim()));
    await site.server.arrivals(hosts.map((host) => expected(host, "OK", 2)));
    expect(await site.counts(hosts)).toEqual(Object.fromEntries(hosts.map((host) => [host, 100])));
  });

  test("keeps its points while its password is rejected, except in the influxdb output", async () => {
    const directory = openDirectory();
    const admin = { username: "admin", password: "planted-secret-1" };
    const daemon = await startLone({
      directory,
      http: "auth-enabled = true",
      sections: "[auth]\nenabled = true",
    });
    undo.push(() => daemon.close());
    const users = `${daemon.url}/kapacitor/v1/users`;
    const headers = { Authorization: `Basic ${btoa(`${admin.username}:${admin.password}`)}` };
    const add = async (name, password, more) => {
      const body = JSON.stringify({ name, password, ...more });
      const response = await fetch(users, { method: "POST", body, headers });
      expect(response.status).toBe(200);
    };
    mustRun(
      "kapacitor",
      "-url",
      daemon.url,
      "user",
      "add",
      admin.username,
      "-admin",
      "-password",
      admin.password,
    );
    await define(daemon.url, "count", COUNT, headers);
    const account = { user: "telegraf", password: "planted-secret-2" };
    const telegraf = await startRelay(allOutputs(daemon.url, account));
    undo.push(() => telegraf.process.close());
    await telegraf.write(NAMES.map((name) => `counted,host=${name} v=0`));
    await failed(telegraf, /401|authoriz/i);
    await add(account.user, account.password, { type: "normal", permissions: ["write_points"] });
    await telegraf.write(NAMES.map((name) => `counted,host=${name} v=-1`));
    const counts = async () => {
      const url = `${daemon.url}/kapacitor/v1/alerts/topics/t/events`;
      const { events = [] } = await (await fetch(url, { headers })).json();
      return Object.fromEntries(events.map(({ id, state }) => [id.slice(6), state.message - 1]));
    };
    await until("each output has written", async () => Object.keys(await counts()).length === 4);
    expect(await counts()).toEqual({ ...each(1), influxdb: 0 });
  });

  test("raises alerts over remote write, UDP, Graphite and OpenTSDB", async () => {
    const [udp, graphite, opentsdb] = await Promise.all([1, 2, 3].map(() => freePort("127.0.0.1")));
    const listener = (section, port) => `${section}
  enabled = true
  bind-address = "127.0.0.1:${port}"
  database = "telegraf"
  retention-policy = "autogen"`;
    const only = (host) => `tagpass = { host = ["${host}"] }`;
    const { server, telegraf } = await open(
      (url) => `[[outputs.socket_writer]]
  address = "udp://127.0.0.1:${udp}"
  ${only("udp")}
[[outputs.graphite]]
  servers = ["127.0.0.1:${graphite}"]
  graphite_tag_support = true
  ${only("graphite")}
[[outputs.opentsdb]]
  host = "tcp://127.0.0.1"
  port = ${opentsdb}
  ${only("opentsdb-telnet")}
[[outputs.opentsdb]]
  host = "http://127.0.0.1"
  port = ${opentsdb}
  ${only("opentsdb-http")}
[[outputs.http]]
  url = "${url}/api/v1/write?db=telegraf&rp=autogen"
  data_format = "prometheusremotewrite"
  headers = { Content-Type = "application/x-protobuf", Content-Encoding = "snappy" }
  ${only("remote-write")}`,
      [
        listener("[[udp]]", udp),
        listener("[[graphite]]", graphite),
        listener("[opentsdb]", opentsdb),
      ].join("\n"),
    );
    await define(
      server.at(0).process.url,
      "any",
      `dbrp "telegraf"."autogen"
stream|from().groupBy('host')|alert().id('{{ index .Tags "host" }}').crit(lambda: "value" == 97.5).topic('t')`,
    );
    const hosts = ["graphite", "opentsdb-http", "opentsdb-telnet", "remote-write", "udp"];
    await telegraf.write(hosts.map((host) => `disk,host=${host} value=97.5 1700000001000000000`));
    const all = hosts.map((host) => expected(host, "CRITICAL", 1));
    expect(await server.arrivals(all)).toEqual(all);
    expect(telegraf.process.log()).not.toMatch(/ E! /);
  });

  test("reads the server's counters with its kapacitor input", async () => {
    const server = await TestCluster.open({ members: 1 });
    undo.push(() => server.close());
    await server.write(point("a", "CRITICAL", 1));
    await server.arrivals([expected("a", "CRITICAL", 1)]);
    const file = `${openDirectory()}/metrics`;
    const telegraf = await startTelegraf(`[agent]
  interval = "1s"
  flush_interval = "1s"
[[inputs.kapacitor]]
  urls = ["${withOperatorToken(server.at(0).process.url)}/kapacitor/v1/debug/vars"]
  tagexclude = ["url"]
[[outputs.file]]
  files = ["${file}"]`);
    undo.push(() => telegraf.close());
    const lines = () => (existsSync(file) ? readFileSync(file, "utf8") : "");
    await until("two rounds are written", () => lines().split(/^kapacitor,/m).length > 2);
    expect(lines()).toMatch(/^kapacitor,.* .*num_enabled_tasks=1i/m);
    expect(lines()).toMatch(/^kapacitor_memstats,.*heap_alloc_bytes=[1-9]/m);
    expect(lines()).toMatch(/^kapacitor_ingress,.*measurement=m.* points_received=1\b/m);
    expect(lines()).toMatch(/^kapacitor_nodes,.*kind=alert.*crits_triggered=1\b/m);
    expect(lines()).toMatch(/^kapacitor_nodes,.*avg_exec_time_ns=\d+i/m);
    expect(lines()).not.toContain("operator:");
    expect(telegraf.log()).not.toMatch(/ E! /);
  });
});
