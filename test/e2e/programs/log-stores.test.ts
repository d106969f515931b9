/** Log rules on real Loki and VictoriaLogs, beside Loki's ruler and vmalert. */

import { afterEach, describe, expect, test } from "bun:test";
import { freePort, until } from "#scripts/lab/lab.ts";
import { startLoki, startVictoriaLogs } from "#scripts/lab/real-log-stores.ts";
import { RealProcess } from "#scripts/lab/real-process.ts";
import { missingProgram } from "#scripts/lab/real-server.ts";
import { cleanUp, undo } from "../influxdb/influx-lab.ts";
import { openAlertSink, openRuleServer } from "./rule-server.ts";

afterEach(cleanUp);

const entry = (type, { url }) =>
  `[[prometheus]]\nname = "logs"\ntype = "${type}"\nurl = "${url}"\n`;

async function opened(starting) {
  const store = await starting;
  undo.push(() => store.process.close());
  return store;
}

const ruleFile = (queries, group = {}) =>
  JSON.stringify({
    groups: [
      {
        name: "logs",
        interval: "2s",
        ...group,
        rules: Object.entries(queries).map(([alert, expr]) => ({
          alert,
          expr,
          labels: { severity: "critical" },
          annotations: { summary: "{{ $value }} in {{ $labels.app }}" },
        })),
      },
    ],
  });

const LINES = [
  ["shop", '{"level": "error", "user": "ann", "seconds": 1.5}'],
  ["shop", '{"level": "error", "user": "Zoë \\"Z\\"", "seconds": 2.5}'],
  ["shop", '{"level": "error", "seconds": 4}'],
  ["shop", '{"level": "info", "user": "ann", "seconds": 0.5}'],
  ["sso", "login denied"],
];
const linesAt = (ms) => LINES.map(([app, line], i) => ({ app, line, ms: ms + i }));

async function expectSameAlerts(server, sink, count) {
  await until(`both have ${count} alerts`, async () => {
    const [ours, theirs] = [await server.firing(), sink.firing()];
    return (theirs.length === count && Bun.deepEquals(ours, theirs)) || { ours, theirs };
  });
}

/** Each command must reject each query, whatever was rejected before. */
async function expectRejected(server, queries, group) {
  for (const [query, reason] of queries) {
    for (const command of [
      ["apply", "-strict"],
      ["vet", "-ask"],
    ]) {
      const { code, output } = await server.run(ruleFile({ Faulty: query }, group), ...command);
      expect(output, query).toMatch(new RegExp(`invalid query: .*${reason}`));
      expect(code).not.toBe(0);
    }
  }
}

describe.skipIf(missingProgram("loki") !== undefined)("on a real Loki", () => {
  const RULES = ruleFile({
    Errors: 'sum by (app) (count_over_time({app=~".+"} |~ "error|denied" [30s])) > 0',
    PerUser: 'sum by (user) (count_over_time({app="shop"} | json | level="error" [30s])) > 0',
    Slow: 'max by (app) (max_over_time({app="shop"} | json | unwrap seconds [30s])) > 3',
    AlsoPromQL: 'sum by (app) (count_over_time({app="shop"}[30s])) > 3',
    Silent: 'absent_over_time({app="backup"}[5m])',
    Healthy: 'sum(count_over_time({app="shop"} |= "panic" [30s])) > 0',
    Weekly: 'sum(count_over_time({app="shop"} |= "panic" [7d])) > 0',
  });

  test("the ruler's file raises and resolves the ruler's alerts", async () => {
    const sink = openAlertSink();
    const loki = await opened(startLoki({ ruler: { rules: RULES, alertmanager: sink.url } }));
    const server = await openRuleServer(entry("loki", loki));
    expect(await server.run(RULES, "apply", "-strict")).toMatchObject({ code: 0 });
    await expectSameAlerts(server, sink, 1);
    await loki.push(linesAt(Date.now()));
    await expectSameAlerts(server, sink, 8);
    await expectSameAlerts(server, sink, 1);
  });

  test("rules take over the ruler's alerts, also one with an empty label", async () => {
    const rules = ruleFile({
      PerUser: 'sum by (user) (count_over_time({app="shop"} | json user="user" [9m])) > 0',
    });
    const server = await openRuleServer("");
    const sink = openAlertSink(server.daemon.url);
    const loki = await opened(startLoki({ ruler: { rules, alertmanager: sink.url } }));
    await loki.push(linesAt(Date.now()));
    await expectSameAlerts(server, sink, 3);
    const beside = await openRuleServer(entry("loki", loki));
    const posted = await server.get("/api/v2/alerts");
    const body = JSON.stringify(posted.map(({ labels, annotations }) => ({ labels, annotations })));
    await fetch(`${beside.daemon.url}/api/v2/alerts`, { method: "POST", body });
    expect(await beside.run(rules, "apply")).toMatchObject({ code: 0 });
    await until("the rule fires", async () => {
      const { data } = await beside.get("/api/v1/rules");
      return data.groups[0]?.rules[0].alerts.length === 3;
    });
    expect(await beside.firing()).toEqual(sink.firing());
  });

  test("with a tenant in each group, a faulty rule is no outage, and a stopped Loki is one", async () => {
    const loki = await opened(startLoki({ tenant: "shop" }));
    await loki.push(linesAt(Date.now()));
    const server = await openRuleServer(`${entry("loki", loki)}[alert]\ntrouble-after = "3s"`);
    const group = { headers: ["X-Scope-OrgID: shop"] };
    await expectRejected(
      server,
      [
        ['{app="shop"} |= "error"', "not supported as an instant query"],
        ['sum(rate({app="shop"} |== "error" [1m]))', "syntax error"],
      ],
      group,
    );
    const rules = ruleFile({ NoJson: 'sum by (a) (rate({app="sso"} | json [9m])) > 0' }, group);
    expect(await server.run(rules, "apply", "-strict")).toMatchObject({
      code: 0,
      output: expect.stringContaining("fails on the current logs"),
    });
    const healthAlerts = async () => {
      const { events = [] } = await server.get("/kapacitor/v1/alerts/topics/kapacitor/events");
      return events.map(({ state }) => state.message).join("\n");
    };
    await until("the rule is reported", async () => /JSONParserErr/.test(await healthAlerts()));
    expect(await healthAlerts()).not.toContain("cannot be queried");
    await loki.process.stop();
    await until("the outage is reported", async () =>
      /cannot be queried/.test(await healthAlerts()),
    );
  });
});

describe.skipIf((missingProgram("victoria-logs") ?? missingProgram("vmalert")) !== undefined)(
  "on a real VictoriaLogs",
  () => {
    const GROUP = { type: "vlogs", eval_delay: "0s" };
    const SETTINGS = '[prometheus-rules]\nalertgroup-label = "all"';

    test("vmalert's file raises and resolves vmalert's alerts", async () => {
      const rules = ruleFile(
        {
          Errors: "_time:30s (error OR denied) | stats by (app) count() as n | filter n:>0",
          PerUser: "_time:30s level:error | stats by (user) count() as n",
          Slow: "_time:30s app:shop | stats by (app) max(seconds) as most, avg(seconds) as mean",
          Silent: "app:backup | stats count() as runs | filter runs:=0",
          Healthy: "_time:30s panic | stats count() as n | filter n:>0",
        },
        GROUP,
      );
      const [store, sink] = [await opened(startVictoriaLogs()), openAlertSink()];
      const vmalert = new RealProcess("vmalert");
      undo.push(() => vmalert.close());
      const address = `127.0.0.1:${await freePort("127.0.0.1")}`;
      await vmalert.start({
        args: [
          `-httpListenAddr=${address}`,
          `-datasource.url=${store.url}`,
          `-notifier.url=${sink.url}`,
          `-rule=${vmalert.write("rules.yml", rules)}`,
        ],
        isUp: async () => (await fetch(`http://${address}/health`)).ok,
      });
      const server = await openRuleServer(entry("victorialogs", store) + SETTINGS);
      expect(await server.run(rules, "apply", "-strict")).toMatchObject({ code: 0 });
      await expectSameAlerts(server, sink, 1);
      await store.push(linesAt(Date.now()));
      await expectSameAlerts(server, sink, 8);
      await expectSameAlerts(server, sink, 1);
    });

    test("each line counts in one period, and a statistic of no lines does not fail its rule", async () => {
      const store = await opened(startVictoriaLogs());
      const second = Math.floor(Date.now() / 1000);
      const times = Array.from({ length: 400 }, (_, i) => (second - 20) * 1000 + i * 500);
      await store.push(times.map((ms) => ({ app: "sso", line: "login denied", ms })));
      const server = await openRuleServer(entry("victorialogs", store));
      const rules = ruleFile(
        {
          Count: "denied | stats count() as n",
          NoBackup: "app:backup | stats count() as runs, max(seconds) as most | filter runs:=0",
        },
        { ...GROUP, eval_alignment: true },
      );
      expect(await server.run(rules, "apply")).toMatchObject({ code: 0 });
      await until("both rules fire", async () => (await server.firing()).length === 3);
      expect(await server.firing()).toEqual([
        "alertname=Count,severity=critical,stats_result=n summary=4 in",
        "alertname=NoBackup,severity=critical,stats_result=most summary=NaN in",
        "alertname=NoBackup,severity=critical,stats_result=runs summary=0 in",
      ]);
    });

    test("apply and vet reject each query that the store always rejects", async () => {
      const server = await openRuleServer(entry("victorialogs", await opened(startVictoriaLogs())));
      await expectRejected(
        server,
        [
          ["error", "stats"],
          ["error | stats cuont() as n", "cuont"],
        ],
        GROUP,
      );
    });
  },
);
