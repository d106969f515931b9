/** Health alerts of the checks that notify only with `notify-all-health-alerts`. */

import { expect, test } from "bun:test";
import { INFO, OK, WARNING } from "#alert/level.ts";
import { sourcePortOf } from "#daemon/start/alerting.ts";
import { healthFindings } from "#health/doctor/health-findings.ts";
import { issueId } from "#health/health-issue.ts";
import { SelfMonitoring } from "#health/self-monitoring.ts";
import { RoutedCluster } from "#test/delivery/routes/routed-cluster.ts";
import { serverOf } from "#test/sim/histories/sim-cluster.ts";

const CONFIG = `route: {receiver: r, group_wait: 1s, group_interval: 1s}
receivers: [{name: r, webhook_configs: [{url: "http://hooks.test/route"}], rota_configs: [{rota: ops}]}]`;
const ISSUE = { kind: "task", name: "cpu:failing", level: WARNING, message: "3 series fail" };

function start(members) {
  const site = new RoutedCluster(members, "route: {receiver: r}\nreceivers: [{name: r}]", 1, 0, [
    "*",
  ]);
  site.rota(["anna"]);
  site.load(CONFIG);
  const options = { type: "webhook", config: { url: "http://hooks.test/handler" } };
  site.call(({ cluster }) =>
    cluster.handlers.create({
      topic: "kapacitor",
      id: "h",
      kind: "alertmanager-receiver",
      options,
      match: "",
    }),
  );
  const topic = () => serverOf(site.sim.members[0]).alerts.topics;
  const monitoring = ({ alerts, clock }, notifiesAll) =>
    new SelfMonitoring({
      clock,
      alerts: sourcePortOf(alerts),
      troubleAfterMs: 0,
      checks: [{ sentWith: ["notify-all-health-alerts"], delay: "none", find: () => [ISSUE] }],
      isSet: () => notifiesAll,
      restarts: { store: { table: () => ({ entries: () => [] }), commit: async () => {} } },
    });
  const step = (work) => {
    site.call(async (server) => work((...args) => monitoring(server, ...args)));
    site.sim.run(120_000);
    return site.received
      .splice(0)
      .map(({ to, event }) => `${to} ${event.level === OK ? "OK" : "firing"}`)
      .sort();
  };
  const raise = (...args) =>
    step((open) => {
      const watch = open(...args);
      for (const issue of watch.check())
        watch.raise({ id: issueId(issue), level: issue.level, issue });
    });
  const resolve = () => step((open) => open(false).raise({ id: issueId(ISSUE), level: OK }));
  return { raise, resolve, firing: () => topic().events("kapacitor", INFO) ?? [] };
}

test.each([1, 3])("without the key, %i members list the alert and send nothing", (members) => {
  const { raise, resolve, firing } = start(members);
  expect(raise(false)).toEqual([]);
  const findings = healthFindings(firing().map((state) => ({ topic: "kapacitor", state })));
  expect(findings).toMatchObject({ problems: [], notes: [{ problem: "3 series fail" }] });
  expect(resolve()).toEqual([]);
  expect(firing()).toEqual([]);
});

test("setting the key sends an alert that was only listed, and later its recovery", () => {
  const { raise, resolve, firing } = start(1);
  raise(false);
  expect(raise(true)).toEqual(["anna firing", "handler firing", "route firing"]);
  const findings = healthFindings(firing().map((state) => ({ topic: "kapacitor", state })));
  expect(findings).toMatchObject({ problems: [{ problem: "3 series fail" }], notes: [] });
  expect(resolve()).toEqual(["anna OK", "handler OK", "route OK"]);
});
