/** The same rules and routes run in Debian's Prometheus and Alertmanager, and in the daemon. */

import { describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { TestCluster } from "#scripts/lab/cluster-lab.ts";
import { BINARY, freePort } from "#scripts/lab/lab.ts";
import { ALERTMANAGER, missingProgram, startServer } from "#scripts/lab/real-server.ts";
import { startWithRules } from "#test/support/prometheus/real-prometheus.ts";
import { until } from "#test/support/until.ts";

const RULES = `groups:
  - name: g
    interval: 1s
    rules:
      - alert: Hot
        expr: heat{host=~"a|b"} > 5
        for: 2s
        labels: {severity: critical, owner: "team-{{ $labels.host }}"}
        annotations: {summary: "{{ $labels.host }} in {{ $externalLabels.region }} is at {{ $value }}"}
      - alert: Total
        expr: sum(heat) > 10
        labels: {region: all}`;

const routes = (url) => `route:
  {receiver: rest, group_by: [alertname, cluster], group_wait: 0s, group_interval: 1s, routes: [{matchers: [cluster=eu1], receiver: eu}]}
receivers: [{name: rest, webhook_configs: [{url: "${url}"}]}, {name: eu, webhook_configs: [{url: "${url}"}]}]`;

/** Omits times, and the servers' own addresses. */
function comparable({ alerts, externalURL: _, groupKey, receiver, status }) {
  const shown = alerts.map(({ annotations, fingerprint, generatorURL, labels }) => {
    const url = URL.parse(generatorURL);
    return { annotations, fingerprint, labels, link: url && [url.pathname, ...url.searchParams] };
  });
  return { key: `${status} ${receiver} ${groupKey}`, alerts: shown };
}

async function openSite(stack, options) {
  const site = { heat: 9, ours: [], theirs: [] };
  const server = stack.use(
    Bun.serve({
      hostname: "127.0.0.1",
      port: 0,
      routes: {
        "/metrics": () =>
          new Response(`heat{host="a"} ${site.heat}\nheat{host="b",cluster="us1"} ${site.heat}\n`),
        "/:side": async (request) => {
          site[request.params.side].push(comparable(await request.json()));
          site[request.params.side].sort((a, b) => a.key.localeCompare(b.key));
          return new Response();
        },
      },
    }),
  );
  const address = `127.0.0.1:${await freePort("127.0.0.1")}`;
  const prepare = (own) => {
    writeFileSync(join(own, "routes.yml"), routes(`${server.url}theirs`));
    return [
      `--config.file=${own}/routes.yml`,
      `--storage.path=${own}`,
      `--web.listen-address=${address}`,
      "--cluster.listen-address=",
    ];
  };
  const isReady = () =>
    fetch(`http://${address}/-/ready`).then(
      ({ ok }) => ok,
      () => false,
    );
  stack.defer((await startServer(ALERTMANAGER, prepare, isReady)).close);
  const prometheus = await startWithRules(server.url.host, RULES, [address], {
    externalLabels: { cluster: "eu1", region: "west" },
    alertRelabeling: [{ action: "labeldrop", regex: "replica" }],
  });
  stack.defer(prometheus.close);
  const sections = `[[prometheus]]\nurl = "${prometheus.url}"`;
  const cluster = await TestCluster.open({ alert: "", sections, ...options });
  stack.defer(() => cluster.close());
  const directory = mkdtempSync(join(tmpdir(), "rules-differential-"));
  stack.defer(() => rmSync(directory, { recursive: true }));
  await Bun.write(join(directory, "rules/g.yml"), RULES);
  await Bun.write(join(directory, "alertmanager.yml"), routes(`${server.url}ours`));
  const { stderr } =
    await Bun.$`${BINARY} -url ${cluster.at(0).process.url} apply ${directory}`.quiet();
  const members = cluster.members.map(({ process }) => process);
  const arrivals = (count) =>
    until(
      `${count} notifications`,
      () => (site.ours.length >= count && site.theirs.length >= count) || site,
    );
  return Object.assign(site, { arrivals, members, warnings: String(stderr) });
}

describe.skipIf((missingProgram("prometheus") ?? missingProgram(ALERTMANAGER)) !== undefined)(
  "rules",
  () => {
    test("reach the same receivers with the same labels, also if they resolve while no member runs", async () => {
      await using stack = new AsyncDisposableStack();
      const site = await openSite(stack, {});
      expect(site.warnings.match(/alert_relabel_configs/g)).toHaveLength(1);
      await site.arrivals(3);
      for (const member of site.members) await member.kill("SIGTERM");
      site.heat = 0;
      await until("Alertmanager's recoveries", () => site.theirs.length === 6);
      await Promise.all(site.members.map((member) => member.start()));
      await site.arrivals(6);
      expect(site.ours).toEqual(site.theirs);
    });
  },
);
