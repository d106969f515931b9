/** Debian's Prometheus and vmalert go through an outage, a restart under a new name, and death. */

import { afterAll, describe, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort, mustRun, Webhook } from "#scripts/lab/lab.ts";
import { startLone } from "#scripts/lab/lone-daemon.ts";
import { missingProgram, type RealServer, startServer } from "#scripts/lab/real-server.ts";
import { until } from "#test/support/until.ts";

const HOST = "127.0.0.1";

const undo: (() => unknown)[] = [];
afterAll(async () => {
  for (const step of undo.splice(0).reverse()) await step();
});

/** Each rule has its own group, so that its alert is posted on its own. */
function rulesOf(names: readonly string[]): string {
  const groups = names.map((name) => ({
    name,
    interval: "2s",
    rules: [{ alert: name, expr: "vector(1)", annotations: { summary: name } }],
  }));
  return JSON.stringify({ groups });
}

interface SenderOptions {
  /** The host name in `generatorURL`. Nothing connects to it. */
  readonly name?: string;
  readonly rules?: readonly string[];
  /** The address that gets the alerts. */
  readonly to?: string;
  readonly port?: number;
  /** Further flags of vmalert. */
  readonly flags?: readonly string[];
}

async function start(program: string, port: number, prepare: (directory: string) => string[]) {
  const path = program === "vmalert" ? "health" : "-/ready";
  const isUp = () =>
    fetch(`http://${HOST}:${port}/${path}`).then(
      ({ ok }) => ok,
      () => false,
    );
  const server = await startServer(program, prepare, isUp);
  undo.push(() => server.close());
  return server;
}

async function startPrometheus({ name = HOST, rules = [], to, port }: SenderOptions) {
  const listenOn = port ?? (await freePort(HOST));
  return start("prometheus", listenOn, (directory) => {
    const alertmanagers = [{ static_configs: [{ targets: to === undefined ? [] : [to] }] }];
    const config = {
      global: { external_labels: { cluster: "eu1" } },
      alerting: { alertmanagers },
      rule_files: ["rules.yml"],
    };
    writeFileSync(join(directory, "prometheus.yml"), JSON.stringify(config));
    writeFileSync(join(directory, "rules.yml"), rulesOf(rules));
    return [
      `--config.file=${join(directory, "prometheus.yml")}`,
      `--storage.tsdb.path=${join(directory, "data")}`,
      `--web.listen-address=${HOST}:${listenOn}`,
      `--web.external-url=http://${name}:9090/`,
      "--web.enable-remote-write-receiver",
      "--rules.alert.resend-delay=1s",
    ];
  });
}

async function startVmalert({ name, rules = [], to, flags = [] }: SenderOptions) {
  const database = await freePort(HOST);
  await startPrometheus({ port: database });
  const port = await freePort(HOST);
  return start("vmalert", port, (directory) => {
    writeFileSync(join(directory, "rules.yml"), rulesOf(rules));
    return [
      `-rule=${join(directory, "rules.yml")}`,
      `-datasource.url=http://${HOST}:${database}`,
      `-notifier.url=http://${to}`,
      `-httpListenAddr=${HOST}:${port}`,
      `-external.url=http://${name}:9090`,
      ...flags,
    ];
  });
}

/** A daemon with one receiver for the alerts from Prometheus, and another for health alerts. */
async function openSite(sections = "") {
  const directory = mkdtempSync(join(tmpdir(), "unreliable-"));
  undo.push(() => rmSync(directory, { recursive: true, force: true }));
  const daemon = await startLone({
    directory,
    sections: `[alert]\n  trouble-after = "30s"\n${sections}`,
  });
  undo.push(() => daemon.close());
  const [alerts, health] = ["prometheus", "kapacitor"].map((topic) => {
    const webhook = new Webhook(HOST);
    undo.push(() => webhook.close());
    const file = join(directory, `${topic}.json`);
    writeFileSync(
      file,
      JSON.stringify({ topic, id: "hook", kind: "post", options: { url: webhook.url } }),
    );
    mustRun("-url", daemon.url, "define-topic-handler", file);
    return webhook;
  }) as [Webhook, Webhook];
  return {
    daemon,
    directory,
    messages: () => alerts.received.map(({ message }) => message),
    sources: () =>
      health.received
        .filter(({ id }) => /^(input|task):/.test(id))
        .map(({ level, id }) => `${level} ${id}`),
  };
}

async function goThroughFailures(startSender: (options: SenderOptions) => Promise<RealServer>) {
  const { daemon, messages, sources } = await openSite();
  const network = { isCut: false, posts: 0 };
  const proxy = Bun.serve({
    hostname: HOST,
    port: 0,
    async fetch(request) {
      if (network.isCut) return new Response(null, { status: 502 });
      const headers = { "Content-Type": "application/json" };
      const body = await request.text();
      const response = await fetch(daemon.url + new URL(request.url).pathname, {
        method: "POST",
        headers,
        body,
      });
      network.posts++;
      return new Response(null, { status: response.status });
    },
  });
  undo.push(() => proxy.stop(true));
  const to = `${HOST}:${proxy.port}`;
  const morePosts = (count: number): Promise<void> => {
    const wanted = network.posts + count;
    return until(`${count} more posts`, () => network.posts >= wanted);
  };
  const heldAre = (count: number): Promise<void> =>
    until(`${count} held alerts`, async () => {
      const text = await (
        await fetch(`${daemon.url}/kapacitor/v1/alerts/events?pattern=prometheus`)
      ).text();
      return text.split("has stopped sending alerts").length - 1 === count || text;
    });
  const firing = ["WARNING: Disk", "WARNING: Dropped", "WARNING: Watchdog"];

  const first = await startSender({ name: "old.test", rules: ["Watchdog", "Disk", "Dropped"], to });
  await morePosts(9);
  expect(messages().toSorted()).toEqual(firing);

  network.isCut = true;
  await heldAre(3);
  network.isCut = false;
  await morePosts(18);
  await heldAre(0);
  expect(messages().toSorted()).toEqual(firing);

  await first.close();
  const second = await startSender({ name: "new.test", rules: ["Watchdog", "Disk"], to });
  await until("the alert of the dropped rule resolves", () => messages().length > 3);
  await morePosts(6);
  expect(sources()).toEqual([]);

  await second.close();
  await until("the health alert", () => sources().length > 0);
  await heldAre(2);
  expect(messages().slice(3)).toEqual(["OK: Dropped"]);
  expect(sources()).toEqual(["WARNING input:new.test:9090"]);
}

const missing = missingProgram("prometheus") ?? missingProgram("vmalert");

describe.concurrent.skipIf(missing !== undefined)(`real senders ${missing ?? ""}`, () => {
  test("Prometheus causes no false recovery, and its death is reported once", () =>
    goThroughFailures(startPrometheus));

  test("vmalert causes no false recovery, and its death is reported once", () =>
    goThroughFailures(startVmalert));

  test("with the label alertgroup, a rule takes over the alert that vmalert has posted", async () => {
    const port = await freePort(HOST);
    await startPrometheus({ port });
    const { daemon, directory, messages } = await openSite(
      `[[prometheus]]\nurl = "http://${HOST}:${port}"\n[prometheus-rules]\nalertgroup-label = "all"`,
    );
    const to = `${HOST}:${daemon.port}`;
    await startVmalert({
      name: "old.test",
      rules: ["Disk"],
      to,
      flags: ["-external.label=cluster=eu1"],
    });
    await until("vmalert's alert", () => messages().length > 0);
    mkdirSync(join(directory, "alerts/rules"), { recursive: true });
    writeFileSync(join(directory, "alerts/rules/a.yml"), rulesOf(["Disk"]));
    mustRun("-url", daemon.url, "apply", join(directory, "alerts"));
    const get = async (path: string) => (await fetch(daemon.url + path)).json();
    await until("the rule fires", async () => (await get("/api/v1/alerts")).data.alerts.length > 0);
    expect((await get("/api/v2/alerts")).map(({ labels }) => labels)).toEqual([
      { alertgroup: "Disk", alertname: "Disk", cluster: "eu1" },
    ]);
    expect(messages()).toEqual(["WARNING: Disk"]);
  });

  test("rules read ALERTS and external labels, and survive a Prometheus that returns empty", async () => {
    const port = await freePort(HOST);
    const url = `http://${HOST}:${port}`;
    const first = await startPrometheus({ port, rules: ["Own"] });
    const { daemon, directory, messages, sources } = await openSite(
      `[[prometheus]]\n  url = "${url}"\n  remote-write-url = "${url}/api/v1/write"\n  warm-up = "1h"\n`,
    );
    const rules = [
      {
        alert: "A",
        expr: 'sum(ALERTS{alertname="Own"})',
        annotations: { summary: "in {{ $externalLabels.cluster }}" },
      },
      {
        alert: "B",
        expr: 'count(ALERTS{alertname="A",alertstate="firing"})',
        annotations: { summary: "A fires" },
      },
    ];
    const groups = [{ name: "g", interval: "1s", rules }];
    await Bun.write(join(directory, "alerts/rules/r.yml"), JSON.stringify({ groups }));
    mustRun("-url", daemon.url, "apply", join(directory, "alerts"));
    await until("both alerts", () => messages().length === 2 || messages());

    await first.close();
    await until("the health alert", () => sources().length > 0);
    await startPrometheus({ port });
    await until("its recovery", () => sources().length > 1);
    expect(sources()).toEqual(["CRITICAL input:default", "OK input:default"]);
    expect(messages()).toEqual(["WARNING: in eu1", "WARNING: A fires"]);
  });
});
