/** What Prometheus 3 and a current vmagent add: remote write 2, UTF-8 names and native histograms. */

import { afterEach, describe, expect, test } from "bun:test";
import { TestCluster } from "#scripts/lab/cluster-lab.ts";
import { freePort, until } from "#scripts/lab/lab.ts";
import { RealProcess } from "#scripts/lab/real-process.ts";
import { missingProgram, programPath } from "#scripts/lab/real-server.ts";
import { cleanUp, undo } from "../influxdb/influx-lab.ts";
import { openAlertSink, openRuleServer } from "./rule-server.ts";

afterEach(cleanUp);

const path = programPath("prometheus");
const isVersion3 = path !== null && /version 3\./.test(Bun.spawnSync([path, "--version"]).stdout);

/** Debian's vmagent has neither its own protocol nor UTF-8 names. */
const hasCurrentVmagent =
  missingProgram("vmagent") === undefined &&
  /forceVMProto/.test(Bun.spawnSync([programPath("vmagent"), "-help"]).stdout);

function openTarget() {
  const target = { errors: 9, address: "" };
  const server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch: () =>
      new Response(
        `{"http.server.errors","service.name"="shop","größe"="groß"} ${target.errors}\nplain{host="a"} ${target.errors}\n`,
        { headers: { "Content-Type": "text/plain; version=1.0.0; escaping=allow-utf-8" } },
      ),
  });
  undo.push(() => server.stop(true));
  target.address = `127.0.0.1:${server.port}`;
  return target;
}

const scrapes = (address) => ({ job_name: "app", static_configs: [{ targets: [address] }] });

/** Prometheus also scrapes itself, because its request durations are native histograms. */
async function startPrometheus(target, more, rules = "{}") {
  const prometheus = new RealProcess("prometheus");
  undo.push(() => prometheus.close());
  const address = `127.0.0.1:${await freePort("127.0.0.1")}`;
  const own = {
    ...scrapes(address),
    job_name: "self",
    scrape_native_histograms: true,
    metric_relabel_configs: [
      { source_labels: ["__name__"], regex: "prometheus_http_request_duration.*", action: "keep" },
    ],
  };
  const configuration = {
    global: { scrape_interval: "1s" },
    scrape_configs: [scrapes(target.address), own],
    rule_files: [prometheus.write("rules.yml", rules)],
    ...more,
  };
  await prometheus.start({
    args: [
      `--config.file=${prometheus.write("prometheus.yml", JSON.stringify(configuration))}`,
      `--web.listen-address=${address}`,
    ],
    isUp: async () => (await fetch(`http://${address}/-/ready`)).ok,
  });
  return { url: `http://${address}`, process: prometheus };
}

async function openStreamServer() {
  const server = await TestCluster.open({ members: 1 });
  undo.push(() => server.close());
  const { url } = server.at(0).process;
  const script = `dbrp "prometheus"."autogen"
stream|from().measurement('http.server.errors').groupBy('service.name', 'größe')
|alert().id('{{ index .Tags "service.name" }} {{ index .Tags "größe" }}').crit(lambda: "value" > 5.0).stateChangesOnly().topic('t')`;
  const body = JSON.stringify({ id: "errors", script, status: "enabled" });
  expect((await fetch(`${url}/kapacitor/v1/tasks`, { method: "POST", body })).status).toBe(200);
  return { server, url: `${url}/api/v1/write?db=prometheus&rp=autogen` };
}

async function expectIncident({ webhook }, target) {
  await until("the alert", () => webhook.received.length > 0);
  target.errors = 0;
  await until("the recovery", () => webhook.received.length > 1);
  expect(webhook.received.map(({ id, level }) => `${id} ${level}`)).toEqual([
    "shop groß CRITICAL",
    "shop groß OK",
  ]);
}

describe.skipIf(!isVersion3)("Prometheus 3", () => {
  test.each(["prometheus.WriteRequest", "io.prometheus.write.v2.Request"])(
    "writes UTF-8 names as %s, and its native histograms cost no other samples",
    async (message) => {
      const [target, { server, url }] = [openTarget(), await openStreamServer()];
      const write = { url, protobuf_message: message, queue_config: { batch_send_deadline: "1s" } };
      const prometheus = await startPrometheus(target, { remote_write: [write] });
      await expectIncident(server, target);
      const metrics = await (await fetch(`${prometheus.url}/metrics`)).text();
      expect(metrics).toMatch(/^prometheus_remote_storage_samples_failed_total\{.*\} 0$/m);
    },
  );

  test("raises the same alerts for rules with UTF-8 names, native histograms and query_offset", async () => {
    const duration = 'prometheus_http_request_duration_seconds{handler="/metrics"}';
    const rule = (alert, expr, more = {}) => ({ alert, expr, ...more });
    const rules = JSON.stringify({
      groups: [
        {
          name: "größen",
          interval: "1s",
          query_offset: "2s",
          labels: { "team.name": "web" },
          rules: [
            rule("Zu viele Fehler", '{"http.server.errors", "service.name"="shop"} > 5', {
              labels: { "k8s.cluster": '{{ index $labels "größe" }}' },
              annotations: { "run.book": '{{ index $labels "service.name" }}: {{ $value }}' },
            }),
            rule("Summed", 'sum by ("service.name") ({"http.server.errors"}) > 5'),
            rule("Slow", `histogram_quantile(0.9, rate(${duration}[5s])) > 0 and on () plain > 5`),
            rule("Counted", `histogram_count(${duration}) > 1 and on () plain > 5`),
            rule("Histogram", `${duration} and on () plain > 5`),
          ],
        },
      ],
    });
    const [target, sink] = [openTarget(), openAlertSink()];
    const alerting = {
      alertmanagers: [{ static_configs: [{ targets: [new URL(sink.url).host] }] }],
    };
    const { url } = await startPrometheus(target, { alerting }, rules);
    const server = await openRuleServer(`[[prometheus]]\nurl = "${url}"`);
    expect(await server.run(rules, "apply")).toMatchObject({ code: 0 });
    for (const count of [5, 0]) {
      await until(`both have ${count} alerts`, async () => {
        const [ours, theirs] = [await server.firing(), sink.firing()];
        return (theirs.length === count && Bun.deepEquals(ours, theirs)) || { ours, theirs };
      });
      target.errors = 0;
    }
  });

  test("posts alerts with UTF-8 label names, which a silence can match", async () => {
    const rules = JSON.stringify({
      groups: [
        { name: "g", interval: "1s", rules: [{ alert: "A", expr: '{"http.server.errors"} > 5' }] },
      ],
    });
    const server = await openRuleServer("");
    const { host } = new URL(server.daemon.url);
    const alerting = { alertmanagers: [{ static_configs: [{ targets: [host] }] }] };
    await startPrometheus(openTarget(), { alerting }, rules);
    await until("the alert arrives", async () => (await server.firing()).length === 1);
    expect((await server.firing())[0]).toMatch(/größe=groß,.*service\.name=shop/);
    const silence = {
      matchers: [{ name: "service.name", value: "shop", isRegex: false }],
      startsAt: new Date(),
      endsAt: new Date(Date.now() + 3_600_000),
      createdBy: "test",
      comment: "test",
    };
    const init = { method: "POST", body: JSON.stringify(silence) };
    expect((await fetch(`${server.daemon.url}/api/v2/silences`, init)).status).toBe(200);
    const filter = encodeURIComponent('"größe"="groß"');
    const [alert] = await server.get(`/api/v2/alerts?filter=${filter}`);
    expect(alert.status.state).toBe("suppressed");
  });
});

test.skipIf(!hasCurrentVmagent)(
  "vmagent falls back from its own protocol to remote write, and loses no sample",
  async () => {
    const [target, { server, url }] = [openTarget(), await openStreamServer()];
    const vmagent = new RealProcess("vmagent");
    undo.push(() => vmagent.close());
    const address = `127.0.0.1:${await freePort("127.0.0.1")}`;
    const configuration = {
      global: { scrape_interval: "1s" },
      scrape_configs: [scrapes(target.address)],
    };
    await vmagent.start({
      args: [
        `-httpListenAddr=${address}`,
        `-promscrape.config=${vmagent.write("scrape.yml", JSON.stringify(configuration))}`,
        `-remoteWrite.url=${url}`,
      ],
      isUp: async () => (await fetch(`http://${address}/health`)).ok,
    });
    await expectIncident(server, target);
    const metrics = await (await fetch(`http://${address}/metrics`)).text();
    expect(metrics).toMatch(/^vmagent_remotewrite_packets_dropped_total\{.*\} 0$/m);
  },
);
