/** Programs with other protocols send their points to both members of a cluster, and each alert is sent once. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Mosquitto, mosquittoMissing, startMosquitto } from "#test/support/mqtt/mosquitto.ts";
import { getJson, TestCluster } from "../../../scripts/lab/cluster-lab.ts";
import { freePort, mustRun, until } from "../../../scripts/lab/lab.ts";

const HOSTS = ["127.0.0.1", "127.0.0.2"];
const scratch = mkdtempSync(join(tmpdir(), "kapacitor-inputs-"));
/** Event IDs in the order in which the receiver got them. */
const told: string[] = [];
const receiver = Bun.serve({
  port: 0,
  hostname: "127.0.0.1",
  async fetch(request) {
    told.push(((await request.json()) as { readonly id: string }).id);
    return new Response();
  },
});

let broker: Mosquitto | undefined;
let cluster: TestCluster;
let ports: Readonly<Record<"graphite" | "opentsdb" | "collectd", number>>;

beforeAll(async () => {
  if (mosquittoMissing() === undefined) broker = await startMosquitto();
  const port = () => freePort("127.0.0.2");
  ports = { graphite: await port(), opentsdb: await port(), collectd: await port() };
  const sections = (host: string) => `[[graphite]]
  enabled = true
  bind-address = "${host}:${ports.graphite}"
  retention-policy = "autogen"
  templates = ["servers.* .host.measurement*"]
[opentsdb]
  enabled = true
  bind-address = "${host}:${ports.opentsdb}"
  retention-policy = "autogen"
[[mqtt-input]]
  enabled = ${broker !== undefined}
  url = "${broker?.url ?? "tcp://127.0.0.1"}"
  topics = ["sensors/+"]
  format = "json"
  tags = ["host"]
  retention-policy = "autogen"
[collectd]
  enabled = true
  bind-address = "${host}:${ports.collectd}"
  retention-policy = "autogen"
  batch-timeout = "100ms"
  typesdb = "${join(scratch, "types.db")}"`;
  writeFileSync(join(scratch, "types.db"), "uptime value:GAUGE:0:4294967295\n");
  cluster = await TestCluster.open({ members: 2, sections });
});

afterAll(async () => {
  await cluster?.close();
  await broker?.close();
  await receiver.stop(true);
  rmSync(scratch, { recursive: true });
});

/** A task on each member that alerts on any value of a measurement; both know that they share its alerts. */
async function watch(database: string, measurement: string): Promise<void> {
  const script = join(scratch, `${database}.tick`);
  writeFileSync(
    script,
    `dbrp "${database}"."autogen"
stream|from().measurement('${measurement}').groupBy('host')
    |alert().id('${database} {{ index .Tags "host" }}').crit(lambda: "value" >= 0).stateChangesOnly()
        .post('http://127.0.0.1:${receiver.port}/')`,
  );
  for (const { process } of cluster.members) {
    mustRun("kapacitor", "-url", process.url, "define", database, "-tick", script);
    mustRun("kapacitor", "-url", process.url, "enable", database);
  }
  await until("both members share the alerts", async () => {
    const path = `cluster/owners/main:${database}:alert2`;
    const seen = await Promise.all(cluster.members.map(({ process }) => getJson(process, path)));
    return seen.every((owners) => (owners as Owners).members.length === 2);
  });
}

interface Owners {
  readonly members: readonly unknown[];
}

/** Sends the lines to both members. */
async function send(port: number, lines: readonly string[]): Promise<void> {
  for (const host of HOSTS) connect(port, host).end(`${lines.join("\n")}\n`);
}

test("Graphite", async () => {
  await watch("graphite", "cpu");
  await send(ports.graphite, ["servers.a.cpu 5 1500000000", "servers.b.cpu 5 1500000001"]);
  await until("both alerts", () => told.length >= 2);
  expect(told.splice(0).sort()).toEqual(["graphite a", "graphite b"]);
});

test("OpenTSDB", async () => {
  await watch("opentsdb", "cpu");
  await send(ports.opentsdb, ["put cpu 1500000000 5 host=a", "put cpu 1500000001 5 host=b"]);
  await until("both alerts", () => told.length >= 2);
  expect(told.splice(0).sort()).toEqual(["opentsdb a", "opentsdb b"]);
});

describe.skipIf(mosquittoMissing() !== undefined)("a real mosquitto", () => {
  test("passes on to both what sensors say", async () => {
    await watch("mqtt", "boiler");
    await until("both members", () => broker?.logLines(/Received SUBSCRIBE/).length === 2);
    const { url } = broker ?? { url: "" };
    const { connectAsync } = await import("mqtt");
    const sensor = await connectAsync(url.replace("tcp:", "mqtt:"));
    const reading = { host: "a", value: 71.5, time: "2026-12-21T12:00:00Z" };
    await sensor.publishAsync("sensors/boiler", JSON.stringify(reading), { qos: 1 });
    await sensor.publishAsync("sensors/boiler", "no JSON", { qos: 1 });
    await sensor.publishAsync("sensors/boiler", JSON.stringify({ ...reading, host: "b" }), {
      qos: 1,
    });
    await sensor.endAsync();
    await until("both alerts", () => told.length >= 2);
    expect(told.splice(0).sort()).toEqual(["mqtt a", "mqtt b"]);
  });
});

const collectd = Bun.which("collectd", { PATH: `${process.env["PATH"]}:/usr/sbin` });

describe.skipIf(collectd === null)("a real collectd", () => {
  test("is received by both", async () => {
    await watch("collectd", "uptime_value");
    const configuration = join(scratch, "collectd.conf");
    const servers = HOSTS.map((host) => `Server "${host}" "${ports.collectd}"`).join("\n");
    writeFileSync(
      configuration,
      `Hostname "web"\nInterval 1\nBaseDir "${scratch}"\nPIDFile "${scratch}/pid"
${["uptime", "cpu", "memory", "interface", "swap", "network"].map((name) => `LoadPlugin ${name}\n`).join("")}
# It sends full packets only.
<Plugin network>\nMaxPacketSize 1024\n${servers}\n</Plugin>\n`,
    );
    const sender = Bun.spawn([collectd ?? "", "-f", "-C", configuration], {
      stdout: "ignore",
      stderr: "ignore",
    });
    try {
      await until("the alert", () => told.length > 0);
      await until("more points at both", async () => {
        const taken = await Promise.all(
          cluster.members.map(({ process }) => pointsOf(process.url)),
        );
        return taken.every((points) => points > 2);
      });
      expect(told.splice(0)).toEqual(["collectd web"]);
    } finally {
      sender.kill();
      await sender.exited;
    }
  });
});

/** Points that a member has taken from collectd. */
async function pointsOf(url: string): Promise<number> {
  const answer = await fetch(`${url}/kapacitor/v1/debug/vars`);
  const { kapacitor } = (await answer.json()) as {
    readonly kapacitor: Readonly<
      Record<string, { readonly name: string; values: { points_tx: number } }>
    >;
  };
  return Object.values(kapacitor).find(({ name }) => name === "collectd")?.values.points_tx ?? 0;
}
