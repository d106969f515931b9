/** The rules that were stored before an upgrade keep their time zone and their log store. */

import { afterEach, expect, test } from "bun:test";
import { ungrantedRules } from "#daemon/start/source-exceptions.ts";
import { alertmanagerReceiver } from "#handlers/kinds/alertmanager-receiver.ts";
import { silentLog } from "#lib/log.ts";
import { examinedRules, sourceExceptions } from "#sources/source-exceptions.ts";
import { put, remove } from "#storage/store.ts";
import { taskKind } from "#tasks/task-store.ts";
import { configOf } from "#test/support/wired-member.ts";
import { SimCluster, serverOf } from "../histories/sim-cluster.ts";

const realFetch = globalThis.fetch;
afterEach(() => {
  globalThis.fetch = realFetch;
});

const SOURCES = `[[prometheus]]
  name = "logs"
  type = "loki"
  url = "http://loki.test"
[[sql]]
  name = "used"
  type = "clickhouse"
  url = "http://sql.test/a"
[[sql]]
  name = "unused"
  type = "clickhouse"
  url = "http://sql.test/b"`;
const LOGQL = 'rate({a="b"} |= "c" [5m])';

/** Restarts a server with an SQL rule and a team's log rule, as if an earlier release had stored them. */
function restarted({ top = "", isUpgrade = true }) {
  globalThis.fetch = () => Promise.reject(new Error("refused"));
  const sim = new SimCluster(1, 1, () => ({
    log: silentLog,
    onStorageOperation() {},
    receivers: { kindFor: () => alertmanagerReceiver },
    config: configOf(`${top}\n[alert]\nhistory-retention = "0s"\n${SOURCES}`),
    isMonitored: false,
  }));
  sim.form();
  const [member] = sim.members;
  const scripts = {
    rows: "batch|querySQL('SELECT 1').database('used').every(1h)",
    lines: `batch|queryProm('${LOGQL}').every(1h)`,
  };
  sim.call(async ({ cluster, tasks }) => {
    const common = { templateId: "", vars: {}, status: "enabled", dbrps: [{ db: "d", rp: "r" }] };
    for (const [id, script] of Object.entries(scripts))
      await tasks.tasks.create({ ...common, id, script, cluster: false });
    await cluster.member.store.commit([
      put(taskKind, "lines", { ...tasks.tasks.get("lines"), team: "web" }),
      ...(isUpgrade ? [remove(examinedRules, "sources")] : []),
    ]);
  }, member);
  member.crash(false);
  member.start();
  sim.runUntil(() => serverOf(member)?.isReady === true);
  const { cluster, engine } = serverOf(member);
  const ids = cluster.member.shared
    .of(sourceExceptions)
    .list()
    .map(({ id }) => id);
  return {
    cluster,
    isReading: engine.isRunning("lines"),
    inUtc: ids.filter((id) => id.startsWith("utc:")),
  };
}

test("an upgrade keeps a queried database in UTC, and a team's rule on its log store", () => {
  const { cluster, inUtc, isReading } = restarted({});
  expect([inUtc, isReading]).toEqual([["utc:used"], true]);
  expect(ungrantedRules(cluster)).toEqual([{ task: "lines", team: "web", store: "logs" }]);
  const open = (text) => () =>
    cluster.engine.outside.prometheus.open({ text, cluster: "", team: "web" });
  expect(open(LOGQL)).not.toThrow();
  expect(open(LOGQL.replace("c", "d"))).toThrow("not granted to the team web");
});

test.each([
  ["an ordinary restart", { isUpgrade: false }],
  ["an upgrade of a server that had the recommended settings", { top: 'defaults = "1.5"' }],
])("%s makes no exception", (_, how) => {
  expect(restarted(how)).toMatchObject({ inUtc: [], isReading: false });
});
