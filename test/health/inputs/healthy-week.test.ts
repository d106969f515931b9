/** A week of data that pauses and ends for harmless reasons. */

import { expect, test } from "bun:test";
import { type Data, HOUR, MINUTE, promRule, queryRule, Site, streamRule } from "./site.ts";

const HIGH = 'SELECT v AS value FROM "db"."rp"."cpu" WHERE v > 90';
const PODS = 'SELECT max(v) AS value FROM "db"."rp"."pod"';
const WAITING = 'kube_pod_container_status_waiting_reason{reason="CrashLoopBackOff"}';

const SCRIPTS = {
  pods: streamRule("pod"),
  nightly: streamRule("backup"),
  longNightly: streamRule("import"),
  hourly: streamRule("report"),
  office: streamRule("logins"),
  trouble: streamRule("faults"),
  filtered: streamRule("pod", "", '.where(lambda: "v" > 50)'),
  high: queryRule("query", HIGH),
  scaled: queryRule("query", PODS),
  rows: queryRule("querySQL", "SELECT 1"),
  waiting: promRule(`${WAITING} > 0`),
  meta: promRule("count(ALERTS) > 9"),
  stuck: promRule("stuck_jobs > 0"),
  errors: promRule('rate(requests{code="500"}[5m]) > 9'),
  officeMetric: promRule("desks > 9"),
};

function healthy(now: Date): Data {
  const [day, hour, minute] = [now.getUTCDay(), now.getUTCHours(), now.getUTCMinutes()];
  const isOnTheHour = minute === 0 && now.getUTCSeconds() === 0;
  const isOffice = day >= 1 && day <= 5 && hour >= 9 && hour < 17;
  const isIncident = (day === 2 && hour >= 3 && hour < 6) || (day === 4 && hour === 20);
  const generation = Math.floor(now.getTime() / (5 * HOUR));
  const lines = [
    `pod,host=p${generation} v=${isIncident ? 60 : 1}`,
    hour === 2 && isOnTheHour && "backup,host=a v=1",
    hour >= 1 && hour < 4 && "import,host=a v=1",
    isOnTheHour && "report,host=a v=1",
    isOffice && "logins,host=a v=1",
    isIncident && "faults,host=a v=99",
  ].filter(Boolean);
  const troubles = [
    HIGH,
    "SELECT 1",
    WAITING,
    "ALERTS",
    "stuck_jobs",
    "stuck_jobs > 0",
    'requests{code="500"}',
  ];
  const series = Object.fromEntries(troubles.map((text) => [text, isIncident ? 1 : 0]));
  const pods = isOffice ? 6 : 1;
  return {
    lines,
    series: { ...series, requests: 4, desks: isOffice ? 1 : 0, [PODS]: pods },
    totals: { [PODS]: pods + 2 },
  };
}

test("a healthy week raises no health alert, and a nightly job that then stops does", async () => {
  const site = new Site(SCRIPTS);
  // The rules are defined in the evening.
  site.restart(8 * HOUR);
  await site.run(80 * HOUR, healthy);
  site.restart(20 * MINUTE);
  await site.run(100 * HOUR, healthy);
  expect([...site.reported]).toEqual([]);
  await site.run(80 * HOUR, (now) => {
    const data = healthy(now);
    return { ...data, lines: data.lines.filter((line) => !line.startsWith("backup")) };
  });
  expect([...site.reported.keys()]).toEqual(["input:lost:db:backup"]);
});
