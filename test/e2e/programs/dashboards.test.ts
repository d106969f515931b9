/** The everyday calls of real Chronograf and karma, made through the APIs that their pages use. */

import { afterEach, expect, test } from "bun:test";
import { TestCluster } from "#scripts/lab/cluster-lab.ts";
import { influxdMissing } from "#scripts/lab/influxd.ts";
import { freePort, until } from "#scripts/lab/lab.ts";
import { RealProcess } from "#scripts/lab/real-process.ts";
import { missingProgram } from "#scripts/lab/real-server.ts";
import { apply } from "../chat/chat-lab.ts";
import { cleanUp, openInfluxd, undo } from "../influxdb/influx-lab.ts";

afterEach(cleanUp);

/** Starts the program, and returns a function that calls its API. */
async function start(program, ready, argsOf) {
  const running = new RealProcess(program);
  undo.push(() => running.close());
  const port = await freePort("127.0.0.1");
  const url = `http://127.0.0.1:${port}`;
  await running.start({
    args: argsOf(port, running),
    isUp: async () => (await fetch(url + ready)).ok,
  });
  const call = async (method, path, body?) => {
    const headers = { "Content-Type": "application/json", "X-Requested-With": "XMLHttpRequest" };
    const response = await fetch(url + path, { method, headers, body: JSON.stringify(body) });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return text === "" ? undefined : JSON.parse(text);
  };
  return Object.assign(call, { log: () => running.log() });
}

async function openCluster(options) {
  const cluster = await TestCluster.open(options);
  undo.push(() => cluster.close());
  return cluster;
}

test.skipIf((missingProgram("chronograf") ?? influxdMissing()) !== undefined)(
  "Chronograf creates, reads back, edits, disables and deletes its three kinds of rule",
  async () => {
    const influx = await openInfluxd();
    await influx.query("CREATE DATABASE telegraf");
    const server = await openCluster({ members: 1, influxUrl: influx.url });
    const call = await start("chronograf", "/chronograf/v1/", (port) => [
      "--host=127.0.0.1",
      `--port=${port}`,
      "--reporting-disabled",
      "--status-feed-url=",
    ]);
    const source = await call("POST", "/chronograf/v1/sources", { name: "a", url: influx.url });
    const { url } = server.at(0).process;
    const { links } = await call("POST", source.links.kapacitors, { name: "k", url, active: true });
    const proxy = (path) => `${links.proxy}?path=${encodeURIComponent(`/kapacitor/v1/${path}`)}`;
    await call("GET", proxy("ping"));
    expect((await call("GET", proxy("config"))).sections.slack.elements).toHaveLength(1);

    const rule = (name, trigger, values) => ({
      name,
      trigger,
      values,
      every: null,
      message: `${name} {{ .Level }}`,
      alertNodes: { post: [{ url: server.webhook.url }] },
      query: {
        database: "telegraf",
        retentionPolicy: "autogen",
        measurement: "cpu",
        fields: trigger === "deadman" ? [] : [{ value: "usage", type: "field" }],
        tags: { cpu: ["cpu-total"] },
        areTagsAccepted: true,
        groupBy: { tags: ["host"] },
      },
    });
    const rules = [
      rule("busy", "threshold", { operator: "greater than", value: "90" }),
      rule("jump", "relative", {
        change: "change",
        shift: "1m0s",
        operator: "greater than",
        value: "500",
      }),
      rule("silent", "deadman", { period: "1h0m0s" }),
    ];
    const created = [];
    for (const one of rules) created.push(await call("POST", links.rules, one));
    const listed = (await call("GET", links.rules)).rules;
    for (const { name, trigger, values } of rules)
      expect(listed).toContainEqual(
        expect.objectContaining({
          name,
          trigger,
          executing: true,
          values: expect.objectContaining(values),
        }),
      );

    const write = (usage) => influx.write("telegraf", `cpu,cpu=cpu-total,host=a usage=${usage}`);
    const sent = (...messages) =>
      until(String(messages), () => {
        const got = server.webhook.received.map(({ message }) => message);
        return Bun.deepEquals(got, messages) || got;
      });
    await until("InfluxDB forwards writes", async () => {
      await write(95);
      return server.webhook.received.length > 0;
    });
    await sent("busy CRITICAL");
    const { self } = created[0].links;
    await call("PUT", self, rule("busy", "threshold", { operator: "greater than", value: "98" }));
    await write(95);
    await sent("busy CRITICAL", "busy OK");
    // Chronograf's alert history is what its rules write to InfluxDB.
    await until("the history has both events", async () => {
      const { results } = await influx.query('SELECT "level", message FROM alerts', "chronograf");
      return results[0].series?.[0].values.length === 2 || results;
    });
    expect(await call("PATCH", self, { status: "disabled" })).toMatchObject({ executing: false });
    for (const { links } of created) await call("DELETE", links.self);
    expect((await call("GET", links.rules)).rules.map(({ id }) => id)).toEqual(["task-t"]);
  },
);

test.skipIf(missingProgram("karma") !== undefined)(
  "karma sees three members as one cluster, lists each alert once, and silences one",
  async () => {
    const cluster = await openCluster({ members: 3 });
    const servers = cluster.members.map(({ process }) => ({
      name: process.name,
      uri: process.url,
      cluster: "kapacitor",
      proxy: true,
    }));
    const text = "route: {receiver: ops}\nreceivers: [{name: ops}]";
    await apply(servers[0].uri, ["alertmanager", { text }]);
    const alerts = ["a", "b"].map((host) => ({ labels: { alertname: "Down", host } }));
    await fetch(`${servers[0].uri}/api/v2/alerts`, {
      method: "POST",
      body: JSON.stringify(alerts),
    });
    const call = await start("karma", "/health", (port, karma) => {
      const configuration = {
        listen: { address: "127.0.0.1", port },
        history: { enabled: false },
        alertmanager: { interval: "1s", servers },
      };
      return [`--config.file=${karma.write("karma.yaml", JSON.stringify(configuration))}`];
    });
    const list = (...filters) =>
      call("POST", "/alerts.json", {
        filters,
        defaultGroupLimit: 5,
        gridLimits: {},
        groupLimits: {},
      });
    const shows = (count, ...filters) =>
      until(`${count} alerts match ${filters}`, async () => {
        const { totalAlerts } = await list(...filters);
        return totalAlerts === count || totalAlerts;
      });
    await shows(2);
    const { upstreams } = await list();
    expect(upstreams.counters).toEqual({ total: 3, healthy: 3, failed: 0 });
    expect(Object.values(upstreams.clusters).map((members) => members.length)).toEqual([3]);

    const proxy = "/proxy/alertmanager/member1/api/v2";
    const { silenceID } = await call("POST", `${proxy}/silences`, {
      matchers: [{ name: "host", value: "a", isRegex: false, isEqual: true }],
      startsAt: new Date(),
      endsAt: new Date(Date.now() + 3_600_000),
      createdBy: "test",
      comment: "maintenance",
    });
    await shows(1, `@silenced_by=${silenceID}`, "@silence_author=test");
    expect(await call("GET", "/silences.json")).toMatchObject([{ alertCount: 1 }]);
    await call("DELETE", `${proxy}/silence/${silenceID}`);
    await shows(2, "@state=active");
    expect(call.log()).not.toMatch(/level=(error|warn)/i);
  },
);
