/** Recording rules in the load directories of three members, with a real Prometheus as their store. */

import { expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { TestCluster } from "#scripts/lab/cluster-lab.ts";
import { BINARY } from "#scripts/lab/lab.ts";
import { startLone } from "#scripts/lab/lone-daemon.ts";
import { PrometheusMock } from "#scripts/lab/prometheus-mock.ts";
import { decodeWriteRequest } from "#scripts/lab/remote-write.ts";
import { prometheusMissing, startStore } from "#test/support/prometheus/real-prometheus.ts";
import { found, until } from "#test/support/until.ts";

const RULES = `groups:
- name: g
  interval: 1s
  rules:
  - {record: now:seconds, expr: vector(time()), labels: {job: clock}}
  - {record: now:lag, expr: time() - now:seconds}
  - {alert: Recorded, expr: now:lag >= 0, labels: {severity: critical}}
`;

test.skipIf(prometheusMissing() !== undefined)(
  "one member writes, its death leaves no gap, and failing writes resolve no alert",
  async () => {
    await using stack = new AsyncDisposableStack();
    const store = stack.adopt(await startStore("3s"), (one) => one.close());
    const writes = [];
    let isDown = false;
    const proxy = Bun.serve({
      hostname: "127.0.0.1",
      port: 0,
      async fetch(request) {
        const body = await request.bytes();
        const [{ labels, ms }] = decodeWriteRequest(body);
        if (labels.__name__ === "ALERTS") return new Response(null, { status: 204 });
        if (isDown) return new Response("maintenance", { status: 503 });
        writes.push({ ms, host: new URL(request.url).pathname.slice(1) });
        return fetch(`${store.url}/api/v1/write`, { method: "POST", body });
      },
    });
    stack.defer(() => proxy.stop(true));
    const hosts = [];
    const sections = (host) => {
      hosts.push(host);
      return `[[prometheus]]\nurl = "${store.url}"\nremote-write-url = "${proxy.url}${host}"\nrecord-rules = true\n`;
    };
    const alert = 'delay-per-member = "2s"\ntrouble-after = "2s"';
    const launch = () => ["env", "KAPACITOR_LOAD_ENABLED=true"];
    const cluster = stack.adopt(await TestCluster.open({ sections, alert, launch }), (one) =>
      one.close(),
    );
    cluster.defineHandler(cluster.at(0), "prometheus", "hook");
    for (const { process } of cluster.members) {
      const directory = join(process.configPath, "../load/rules");
      mkdirSync(directory, { recursive: true });
      writeFileSync(join(directory, "time.yml"), RULES);
      globalThis.process.kill(process.pid, "SIGHUP");
    }
    const get = async (url) => (await fetch(url)).json();
    const query = async (text) =>
      (await get(`${store.url}/api/v1/query?query=${text}`)).data.result;
    await until("the alert is sent", () => cluster.webhook.received.length > 0);
    const { length } = writes;
    await until("more writes", () => writes.length >= length + 8);
    const [writer, ...others] = new Set(writes.slice(-6).map(({ host }) => host));
    expect(others).toEqual([]);

    const dead = cluster.at(hosts.indexOf(writer));
    await dead.process.kill("SIGKILL");
    const deathMs = Date.now();
    await until("another member writes", () => writes.at(-1).ms > deathMs + 15_000);
    const { url } = cluster.members.find((one) => one !== dead).process;
    const rules = async () => (await get(`${url}/api/v1/rules?type=record`)).data.groups[0].rules;
    const [{ values }] = await query("now:lag[5m]");
    const late = values.filter(([seconds]) => seconds * 1000 > deathMs - 2000);
    // A lag of 0 shows that the second rule has read the sample of the same evaluation.
    expect(late).toEqual(late.map((_, i) => [Math.round(late[0][0]) + i, "0"]));
    expect(await rules()).toMatchObject([
      { name: "now:seconds", type: "recording", health: "ok", labels: { job: "clock" } },
      { name: "now:lag", query: "time() - now:seconds" },
    ]);

    isDown = true;
    await until("the series has expired", async () => (await query("now:lag")).length === 0);
    const health = await found("a health alert", async () => {
      const { events } = await get(`${url}/kapacitor/v1/alerts/topics/kapacitor/events`);
      return events?.find(({ id }) => id === "input:remote-write:default");
    });
    expect(health.state.message).toContain("503: maintenance");
    expect((await rules()).map((one) => one.health)).toEqual(["err", "err"]);
    isDown = false;
    await until("the rules work", async () => (await rules()).every((one) => one.health === "ok"));
    expect(cluster.webhook.received.map(({ level }) => level)).toEqual(["CRITICAL"]);
  },
);

test("the first apply warns of an unknown metric only if no rule records it", async () => {
  await using stack = new AsyncDisposableStack();
  const mock = stack.adopt(new PrometheusMock(), (one) => one.close());
  mock.series = [{ metric: { __name__: "up" }, value: "1" }];
  const sections = `[[prometheus]]\nurl = "${mock.url}"\nremote-write-url = "${mock.url}"\nrecord-rules = true`;
  const directory = mkdtempSync(join(tmpdir(), "recording-"));
  stack.defer(() => rmSync(directory, { recursive: true }));
  const daemon = stack.adopt(await startLone({ directory, sections }), (one) => one.close());
  const rules = [
    { record: "job:up", expr: "up" },
    { alert: "Recorded", expr: "job:up == 0" },
    { alert: "Typo", expr: "job:upp == 0" },
  ];
  await Bun.write(
    join(directory, "alerts/rules/a.yml"),
    JSON.stringify({ groups: [{ name: "a", rules }] }),
  );
  const apply = Bun.spawn([BINARY, "-url", daemon.url, "apply", join(directory, "alerts")], {
    stderr: "pipe",
  });
  const warnings = await apply.stderr.text();
  expect(warnings).toContain("the metric job:upp has no recent samples");
  expect(warnings).not.toContain("a.Recorded");
});
