/**
 * An outage as the person on call meets it: 300 alerts from InfluxDB and Prometheus go through one
 * routing tree on three members, and the sending member is killed halfway.
 */

import { expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { browserMissing, openBrowser, openPage } from "#scripts/lab/browser.ts";
import { getJson, TestCluster } from "#scripts/lab/cluster-lab.ts";
import { influxdMissing, startInfluxd } from "#scripts/lab/influxd.ts";
import { runWhileServing } from "#scripts/lab/lab.ts";
import { prometheusMissing, startWithRules } from "#test/support/prometheus/real-prometheus.ts";
import { until } from "#test/support/until.ts";

const PUBLIC_URL = "http://kapacitor.test";
const RUNBOOK = "https://wiki.test/host-down";
const UNRELATED = "The orders database is full";

const RULES = `groups:
- name: network
  interval: 1s
  rules:
  - {alert: SwitchDown, expr: switch_up == 0, labels: {severity: critical}, annotations: {summary: Core switch sw1 is down}}
  - alert: HostDown
    expr: host_up == 0
    labels: {severity: critical}
    annotations: {summary: '{{ $labels.host }} is down', runbook_url: '${RUNBOOK}'}
`;

const script = (measurement: string, message: string) => `dbrp "metrics"."autogen"
stream|from().measurement('${measurement}').groupBy(*)
  |alert().message('${message}').crit(lambda: "value" > 1).stateChangesOnly().topic('services')
`;
const person = (id: string) => `{zone: UTC, ways: [{kind: ntfy, options: {topic: ${id}}}]}`;

const FILES = {
  "alertmanager.yml": `route:
  receiver: "null"
  group_by: [alertname]
  group_wait: 8s
  group_interval: 20s
  routes: [{matchers: [severity=critical, kapacitor_topic!=kapacitor], receiver: pager}]
receivers:
  - name: "null"
  - {name: pager, rota_configs: [{rota: ops, group: true, next: 1m}]}
inhibit_rules:
  - {source_matchers: [alertname=SwitchDown], target_matchers: [alertname=latency], equal: [dc]}
`,
  "people/anna.yaml": person("anna"),
  "people/ben.yaml": person("ben"),
  "rotas/ops.yaml": `{zone: UTC, people: [anna, ben], turn: "daily ${new Date(Date.now() + 12 * 3_600_000).toISOString().slice(11, 16)}"}`,
  "tasks/latency.tick": script("latency", '{{ index .Tags "host" }} is slow'),
  "tasks/queue.tick": script("queue", 'The queue of {{ index .Tags "host" }} is long'),
  "tasks/database.tick": script("database", UNRELATED),
};

const lines = (count: number, line: (i: number) => string) =>
  Array.from({ length: count }, (_, i) => `${line(i)}\n`).join("");

test.skipIf(Boolean(influxdMissing() ?? prometheusMissing() ?? browserMissing()))(
  "300 alerts give at most five pages, and an unrelated alert stays visible and escalates",
  async () => {
    await using stack = new AsyncDisposableStack();
    const closing = (one) => stack.adopt(one, () => one.close());
    const pushes: { topic: string; title: string; message: string; actions?: { url: string }[] }[] =
      [];
    const pushesTo = (who: string) => pushes.filter(({ topic }) => topic === who);
    let metrics = "";
    const outside = stack.use(
      Bun.serve({
        hostname: "127.0.0.1",
        port: 0,
        async fetch(request) {
          if (request.method === "GET")
            return new Response(metrics, {
              headers: { "Content-Type": "text/plain; version=0.0.4" },
            });
          pushes.push(await request.json());
          return Response.json({});
        },
      }),
    );
    const [influxd, browser] = [closing(await startInfluxd()), closing(await openBrowser())];
    await influxd.query("CREATE DATABASE metrics");
    const cluster: TestCluster = closing(
      await TestCluster.open({
        alert: 'route-topics = ["*"]\nredundancy = 2',
        cluster: "share-by-default = true",
        launch: () => ["env", `KAPACITOR_HTTP_PUBLIC_URL=${PUBLIC_URL}`],
        influxUrl: influxd.url,
        sections: `[ntfy]
  enabled = true
  url = "${outside.url}"
  topic = "everything"`,
      }),
    );
    const [sender, { process: member }] = cluster.ranking("services");
    const directory = mkdtempSync(join(tmpdir(), "routed-outage-"));
    stack.defer(() => rmSync(directory, { recursive: true }));
    for (const [name, text] of Object.entries(FILES)) {
      mkdirSync(dirname(join(directory, name)), { recursive: true });
      writeFileSync(join(directory, name), text);
    }
    const run = (...args: string[]) => runWhileServing("kapacitor", "-url", member.url, ...args);
    await run("apply", directory);
    expect(await run("route", "test", "-topic", "services", "-task", "database")).toContain(
      "Rota pager/rota-0: anna after 8s, then ben after 1m8s",
    );
    const addresses = cluster.members.map(({ process }) => new URL(process.url).host);
    closing(await startWithRules(outside.url.host, RULES, addresses));
    const firing = async (topic: string) =>
      (await getJson(member, `alerts/events?pattern=${topic}`)).events.length;

    await until("every member has subscribed", async () => {
      const { results } = await influxd.query("SHOW SUBSCRIPTIONS");
      return (
        results[0].series?.find(({ name }) => name === "metrics")?.values.length === 3 || results
      );
    });
    metrics = `switch_up{dc="fra"} 0\n${lines(180, (i) => `host_up{dc="fra",host="h${i}"} 0`)}`;
    await until(
      "the alerts of Prometheus have paged",
      () => pushesTo("anna").length >= 2 || pushes,
    );
    await influxd.write(
      "metrics",
      [
        lines(48, (i) => `latency,dc=fra,host=web${i} value=5`),
        lines(71, (i) => `queue,dc=fra,host=mq${i} value=5`),
        "database,dc=ams,host=orders value=5",
      ].join(""),
    );
    await until(
      "the alerts of the scripts wait for their groups",
      async () => (await firing("services")) === 120,
    );
    await sender.process.kill("SIGKILL");
    const pageAbout = (text: string) =>
      pushesTo("anna").find(({ message, title }) => `${title} ${message}`.includes(text));
    await until(
      "the other members have paged",
      () => Boolean(pageAbout("queue") && pageAbout(UNRELATED)) || pushes,
    );
    expect(await firing("prometheus")).toBe(181);
    expect(pageAbout("HostDown")?.actions).toContainEqual({
      action: "view",
      label: "Runbook",
      url: RUNBOOK,
    });

    const { page } = await openPage(browser, member.url, { viewport: { width: 390, height: 844 } });
    await page.goto(member.url);
    await page.locator("li.event").getByText(UNRELATED).waitFor();
    for (const [text, button] of [
      ["sw1", "Acknowledge"],
      ["HostDown", "Acknowledge all 180"],
      ["queue", "Acknowledge all 71"],
    ]) {
      await page.goto(pageAbout(text).actions[0].url.replace(PUBLIC_URL, member.url));
      await page.getByRole("button", { name: button, exact: true }).click();
      await page
        .getByText(/You acknowledged/)
        .first()
        .waitFor();
    }
    expect((await getJson(member, "alerts/acks")).acks).toHaveLength(252);

    await until("the unrelated alert has escalated", () => pushesTo("ben").length > 0, 120_000);
    expect(pushesTo("ben").map(({ message }) => message.split("\n")[0])).toEqual([
      expect.stringContaining(UNRELATED),
    ]);
    expect(pushesTo("anna").length).toBeLessThanOrEqual(5);
    expect(pageAbout("is slow")).toBeUndefined();
    expect(pushesTo("everything")).toEqual([]);
    expect((await getJson(member, "oncall/report?rota=ops")).incidents).toHaveLength(4);

    await page.goto(pageAbout("queue").click.replace(PUBLIC_URL, member.url));
    const link = await page.getByRole("link", { name: "Open in the web UI" }).getAttribute("href");
    const { search, searchParams } = new URL(link.replace("#", ""), PUBLIC_URL);
    await run(
      "alert",
      "incident",
      "services",
      searchParams.get("id"),
      "-note",
      "Drained",
      "-user",
      "ben",
    );
    for (const { process } of cluster.members.filter((one) => one !== sender)) {
      const { markdown } = await getJson(process, `alerts/incident${search}`);
      expect(markdown).toMatch(
        /^# queue on 71 hosts in fra.*anna was paged.*anna acknowledged.*ben: Drained/s,
      );
    }
  },
);
