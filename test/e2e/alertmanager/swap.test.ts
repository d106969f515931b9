/** Replaces Debian's Alertmanager with the binary, using the same arguments. */

import { expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BINARY, freePort, until } from "#scripts/lab/lab.ts";
import { ALERTMANAGER, missingProgram, startServer } from "#scripts/lab/real-server.ts";

const REAL = ALERTMANAGER;
const isMissing = [REAL, "prometheus"].some((one) => missingProgram(one) !== undefined);
const address = async () => `127.0.0.1:${await freePort("127.0.0.1")}`;
const get = (at, path) => fetch(`http://${at}${path}`);
const post = (at, path, body = {}) =>
  fetch(`http://${at}${path}`, {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(body),
  });
const isReady = async (at) => (await get(at, "/-/ready").catch(() => undefined))?.ok === true;
const peersOf = async (at) => (await (await get(at, "/api/v2/status")).json()).cluster.peers.length;

/** A Prometheus with one alert for each `SERVICE/HOST` in `down`, and the receivers. */
async function openSite(stack, targets) {
  const home = mkdtempSync(join(tmpdir(), "kapacitor-swap-"));
  stack.defer(() => rmSync(home, { recursive: true, force: true }));
  const [down, sent, titles] = [new Set<string>(), [], []];
  const hooks = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    async fetch(request) {
      if (request.method === "GET")
        return new Response(
          [...down]
            .map((one) => one.replace(/(.*)\/(.*)/, 'down{service="$1",host="$2"} 1\n'))
            .join(""),
        );
      const { alerts, attachments, groupLabels } = await request.json();
      if (attachments) titles.push(attachments[0].title);
      else
        sent.push(
          `${groupLabels.service}: ${alerts.map(({ labels, status }) => `${labels.host} ${status}`).join(", ")}`,
        );
      return new Response("ok");
    },
  });
  stack.defer(() => hooks.stop(true));
  const write = (name, value) => writeFileSync(join(home, name), JSON.stringify(value));
  write("alertmanager.yml", {
    route: {
      receiver: "none",
      routes: [
        {
          matchers: ['service=~".+"'],
          receiver: "team",
          group_by: ["service"],
          group_wait: "1s",
          group_interval: "1s",
        },
      ],
    },
    receivers: [
      { name: "none" },
      {
        name: "team",
        webhook_configs: [{ url: hooks.url }],
        slack_configs: [{ api_url: hooks.url, channel: "ops" }],
      },
    ],
  });
  write("rules.yml", {
    groups: [{ name: "all", rules: [{ alert: "Down", expr: "max by (service, host) (down)" }] }],
  });
  write("prometheus.yml", {
    global: { scrape_interval: "2s", evaluation_interval: "500ms" },
    rule_files: ["rules.yml"],
    scrape_configs: [{ job_name: "site", static_configs: [{ targets: [hooks.url.host] }] }],
    alerting: { alertmanagers: [{ static_configs: [{ targets }] }] },
  });
  const prometheus = await address();
  const server = await startServer(
    "prometheus",
    (data) => [
      `--config.file=${home}/prometheus.yml`,
      `--storage.tsdb.path=${data}`,
      `--web.listen-address=${prometheus}`,
      "--rules.alert.resend-delay=8s",
    ],
    () => isReady(prometheus),
  );
  stack.defer(server.close);
  const ours = join(home, REAL);
  symlinkSync(BINARY, ours);
  async function start(program, at, flags, env = {}) {
    const log = join(home, `${crypto.randomUUID()}.log`);
    const child = Bun.spawn(
      [
        program,
        "--config.file",
        "alertmanager.yml",
        `--storage.path=${at}`,
        `--web.listen-address=${at}`,
        "--data.retention=24h",
        ...flags,
      ],
      { cwd: home, env: { ...process.env, ...env }, stdout: "ignore", stderr: Bun.file(log) },
    );
    const stop = (signal = "SIGTERM") => {
      child.kill(signal);
      return child.exited;
    };
    stack.defer(() => stop("SIGKILL"));
    await until(`${program} is ready`, () => child.exitCode !== null || isReady(at));
    if (child.exitCode !== null) throw new Error(readFileSync(log, "utf8"));
    return stop;
  }
  /** Expects exactly these notifications since the last call. */
  async function expectSent(...lines) {
    await until(`the receiver has ${lines.join("; ")}`, () => sent.length >= lines.length);
    expect(sent.splice(0).sort()).toEqual(lines);
  }
  return { down, expectSent, home, ours, prometheus, start, titles };
}

async function silence(at) {
  const matchers = [
    { name: "service", value: "kno.*", isRegex: true },
    { name: "host", value: "z", isRegex: false, isEqual: false },
  ];
  const body = {
    matchers,
    startsAt: new Date(),
    endsAt: new Date(Date.now() + 3_600_000),
    createdBy: "ops",
    comment: "known",
  };
  return (await (await post(at, "/api/v2/silences", body)).json()).silenceID;
}

const hasAlerts = (at, count) =>
  until(
    `${at} has ${count} alerts`,
    async () =>
      (await (await get(at, "/api/v2/alerts?filter=alertname=Down")).json()).length === count,
  );

test.skipIf(isMissing)(
  "after a swap nothing is repeated, the silence holds, and recoveries arrive",
  async () => {
    await using stack = new AsyncDisposableStack();
    const at = await address();
    const { down, expectSent, home, ours, prometheus, start, titles } = await openSite(stack, [at]);
    const flags = ["--cluster.listen-address="];
    let stop = await start(REAL, at, flags);
    const id = await silence(at);
    for (const one of ["db/a", "db/b", "known/a", "mail/a", "web/a"]) down.add(one);
    await expectSent("db: a firing, b firing", "mail: a firing", "web: a firing");
    await until(
      "Alertmanager has logged all notifications",
      async () =>
        (await (await get(at, "/metrics")).text()).match(
          /latency_seconds_count\{integration="(slack|webhook)"\} 3/g,
        )?.length === 2,
    );
    await stop();
    const snapshots = () => ["nflog", "silences"].map((name) => readFileSync(join(home, at, name)));
    const before = snapshots();

    for (const one of ["db/a", "mail/a"]) down.delete(one);
    await until(
      "two alerts have ended while no server runs",
      async () => (await (await get(prometheus, "/api/v1/alerts")).json()).data.alerts.length === 3,
    );
    stop = await start(ours, at, flags);
    await expectSent("db: a resolved, b firing", "mail: a resolved");
    await hasAlerts(at, 3);
    down.add("mail/a");
    await expectSent("mail: a firing");
    await until("Slack has the new firing", () => titles.length > 3);
    expect(titles.slice(3)).toEqual([titles.find((title) => title.includes("mail"))]);

    await fetch(`http://${at}/api/v2/silence/${id}`, { method: "DELETE" });
    await expectSent("known: a firing");
    expect(await stop()).toBe(0);
    stop = await start(ours, at, flags);
    down.clear();
    await expectSent("db: b resolved", "known: a resolved", "mail: a resolved", "web: a resolved");

    for (const path of ["tasks", "alerts/topics/a/handlers", "config/smtp/", "write?db=a", "users"])
      expect([path, (await post(at, `/kapacitor/v1/${path}`)).status]).toEqual([path, 403]);
    for (const path of ["config", "storage/backup"])
      expect((await get(at, `/kapacitor/v1/${path}`)).status).toBe(403);
    expect((await post(at, "/-/reload")).status).toBe(200);
    const metrics = await (await get(at, "/metrics")).text();
    expect(metrics).toContain("alertmanager_config_last_reload_successful 1\n");
    expect(metrics).toMatch(
      /alertmanager_notification_latency_seconds_bucket\{integration="webhook",le="\+Inf"\} [1-9]/,
    );
    await stop();
    expect(snapshots()).toEqual(before);
    await start(REAL, at, flags);
    expect((await get(at, `/api/v2/silence/${id}`)).status).toBe(200);

    writeFileSync(join(home, "alertmanager.yml"), "route: [");
    await expect(start(ours, await address(), flags)).rejects.toThrow("error: alertmanager.yml:1");
  },
);

const gossipAddress = async (host) => `${host}:${await freePort(host)}`;

test.skipIf(isMissing)(
  "three swapped peers form a cluster that notifies once, also after one is killed",
  async () => {
    await using stack = new AsyncDisposableStack();
    const apis = [await address(), await address(), await address()];
    const peers = await Promise.all(["127.0.0.2", "127.0.0.3", "127.0.0.4"].map(gossipAddress));
    const { down, expectSent, home, ours, start } = await openSite(stack, apis);
    writeFileSync(join(home, "secret"), `${crypto.randomUUID()}\n`);
    async function startAll(program) {
      const flags = [...peers.map((peer) => `--cluster.peer=${peer}`), "--cluster.peer-timeout=3s"];
      const stops = await Promise.all(
        apis.map((at, i) =>
          start(program, at, [`--cluster.listen-address=${peers[i]}`, ...flags], {
            KAPACITOR_CLUSTER_JOIN_SECRET_FILE: join(home, "secret"),
          }),
        ),
      );
      for (const at of apis) await until("three peers", async () => (await peersOf(at)) === 3);
      return stops;
    }
    const real = await startAll(REAL);
    await silence(apis[0]);
    for (const one of ["db/a", "known/a", "web/a"]) down.add(one);
    await expectSent("db: a firing", "web: a firing");
    for (const at of apis)
      await until("the log is replicated", async () =>
        /nflog_gossip_messages_propagated_total [4-9]|latency_seconds_count\{integration="webhook"\} 2/.test(
          await (await get(at, "/metrics")).text(),
        ),
      );
    await Promise.all(real.map((stop) => stop()));

    const stops = await startAll(ours);
    for (const at of apis) await hasAlerts(at, 3);
    down.add("db/b");
    await expectSent("db: a firing, b firing");
    const hasSent = async (at) =>
      /notifications_total\{integration="webhook"\} 1/.test(
        await (await get(at, "/metrics")).text(),
      );
    await until("the sender has finished", async () =>
      (await Promise.all(apis.map(hasSent))).includes(true),
    );
    const sender = (await Promise.all(apis.map(hasSent))).indexOf(true);
    // The next alert's arrival is a barrier for the completion, which a kill could otherwise lose.
    down.add("known/b");
    for (const at of apis) await hasAlerts(at, 5);
    await stops[sender]("SIGKILL");
    down.clear();
    down.add("mail/a");
    await expectSent("db: a resolved, b resolved", "mail: a firing", "web: a resolved");
  },
);
