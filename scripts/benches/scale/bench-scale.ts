/** The benchmarks of `./scripts/bench scale`: cost by the number of alerts, rules and series. */

import { until } from "../../lab/lab.ts";
import { PrometheusMock } from "../../lab/prometheus-mock.ts";
import { drive, type Feed, post } from "../bench-client.ts";
import { BenchDaemon } from "../bench-daemon.ts";
import type { Figures, Measurement } from "../bench-figures.ts";
import { latency } from "../bench-latency.ts";
import { LINES_PER_BODY, WRITE_PATH } from "../bench-load.ts";
import { mainThreadMs } from "../bench-process.ts";
import { prometheusConfig, writeFiles, writeRules } from "../rule-files.ts";
import { bodies } from "../scenario-data.ts";
import { POST_BENCHES } from "./bench-posts.ts";
import { RULE_BENCHES } from "./bench-rule-setup.ts";
import { AlertCounter, AlertSender, instanceOf } from "./posted-alerts.ts";

const HANDLERS = "/alerts/topics/prometheus/handlers";
/** The time for the garbage collector and the JIT compiler to finish after a load. */
const SETTLE_MS = 20_000;
/** Includes one sweep of the notification log. */
const IDLE_MS = 60_000;
const PAGE_REQUESTS = 5;

/** Requests the list of the Alerts page, and measures how long a ping has to wait meanwhile. */
async function alertList(scale: number): Promise<Figures> {
  const alerts = Math.ceil(50_000 * scale);
  await using daemon = await BenchDaemon.start();
  await new AlertSender([daemon.url], alerts).postAll();
  await Bun.sleep(SETTLE_MS * scale);
  daemon.resetPeak();
  const [cpu, memory] = [daemon.cpuSeconds(), daemon.memoryMiB()];
  let [isDone, longestMs, total] = [false, 0, 0];
  const pings = async (): Promise<void> => {
    while (!isDone) {
      const before = mainThreadMs(daemon.pid);
      await daemon.request("/ping");
      longestMs = Math.max(longestMs, mainThreadMs(daemon.pid) - before);
      await Bun.sleep(1);
    }
  };
  const pinged = pings();
  for (let i = 0; i < PAGE_REQUESTS; i++) {
    const list = await daemon.request(
      "/alerts/events?min-level=INFO&recovered=1d&by-state=true&limit=1000",
    );
    total = Number(Reflect.get(Object(list), "total"));
  }
  isDone = true;
  await pinged;
  return {
    "ms CPU per request": (daemon.cpuSecondsSince(cpu) * 1000) / PAGE_REQUESTS,
    "ms CPU that a ping waits at most": longestMs,
    "MiB growth": daemon.memoryMiB("peak") - memory,
    "alerts not counted": alerts - total,
  };
}

/** Every tenth alert has a silence of its own, and a handler repeats the others. */
async function idleSilences(scale: number): Promise<Figures> {
  const [alerts, silences] = [Math.ceil(50_000 * scale), Math.ceil(5_000 * scale)];
  await using webhook = new AlertCounter();
  await using daemon = await BenchDaemon.start();
  const options = { url: webhook.url };
  const group = { by: ["alertname"], wait: "1s", interval: "5s", max: 1_000 };
  await daemon.request(HANDLERS, { id: "hook", kind: "post", options, group, repeat: "4h" });
  for (let i = 0; i < silences; i++) {
    const matchers = [
      { name: "tag:job", value: "node" },
      { name: "tag:instance", value: instanceOf(i) },
    ];
    await daemon.request("/alerts/silences", { matchers, duration: "2h", author: "bench" });
  }
  await new AlertSender([daemon.url], alerts).postAll();
  await webhook.arrived(alerts - silences);
  await Bun.sleep(SETTLE_MS * scale);
  const cpu = daemon.cpuSeconds();
  await Bun.sleep(IDLE_MS * scale);
  return { "% of a core": (100_000 * (daemon.cpuSeconds() - cpu)) / (IDLE_MS * scale) };
}

async function pendingEscalations(scale: number): Promise<Figures> {
  await using webhook = new AlertCounter();
  await using daemon = await BenchDaemon.start();
  const options = { url: webhook.url };
  await daemon.request(HANDLERS, { id: "later", kind: "post", options, after: "15m" });
  await new AlertSender([daemon.url], Math.ceil(60_000 * scale)).postAll();
  await Bun.sleep(SETTLE_MS * scale);
  return { "alerts sent early": webhook.count, "MiB peak": daemon.memoryMiB("peak") };
}

/** The CPU seconds of the command and the server for one `apply` of new rules. */
async function applyCost(rules: number): Promise<number> {
  await using stack = new AsyncDisposableStack();
  const prometheus = stack.adopt(new PrometheusMock(), (mock) => mock.close());
  const daemon = stack.use(await BenchDaemon.start({ config: prometheusConfig(prometheus) }));
  const directory = writeRules(daemon, rules);
  const before = daemon.cpuSeconds();
  return (await daemon.command("apply", directory)) + daemon.cpuSecondsSince(before);
}

async function apply(scale: number): Promise<Figures> {
  const [few, many] = [Math.ceil(400 * scale), Math.ceil(1_888 * scale)];
  const [small, large] = [await applyCost(few), await applyCost(many)];
  return { "CPU-s": large, "times the cost per rule of 400 rules": large / many / (small / few) };
}

/** A rule without a threshold wakes a person twice, so the report looks for a better rule. */
async function onCallReport(): Promise<Figures> {
  await using stack = new AsyncDisposableStack();
  const webhook = stack.use(new AlertCounter());
  const prometheus = stack.adopt(new PrometheusMock(), (mock) => mock.close());
  const metricOf = (i: number) => ({ __name__: "up", instance: instanceOf(i) });
  prometheus.series = [0, 1].map((i) => ({ metric: metricOf(i), value: "0" }));
  const daemon = stack.use(await BenchDaemon.start({ config: prometheusConfig(prometheus) }));
  // The zone in which it is two at night. The sign in these names is reversed.
  const behind = ((new Date().getUTCHours() + 34) % 24) - 12;
  const zone = `Etc/GMT${behind < 0 ? "" : "+"}${behind}`;
  const rules = [{ alert: "Down", expr: "up == 0" }];
  const directory = writeFiles(daemon, {
    "people/a.yaml": { zone, ways: [{ kind: "post", options: { url: webhook.url } }] },
    "rotas/r.yaml": { zone, people: ["a"], turn: "daily 09:00" },
    "handlers/h.yaml": { topic: "prometheus", id: "h", kind: "oncall", options: { rota: "r" } },
    "rules/r.yml": { groups: [{ name: "g", interval: "1s", rules }] },
  });
  await daemon.command("apply", directory);
  await until("the report lists the rule", async () => {
    const report = await daemon.request("/oncall/report?tried=true");
    return Reflect.get(Object(report), "rules").length > 0;
  });
  return {
    "range queries": prometheus.questions.filter(({ path }) => /_range$/.test(path)).length,
  };
}

/** The CPU seconds per point, once the series cache has grown to hold all series. */
async function pointCost(hosts: number): Promise<number> {
  await using daemon = await BenchDaemon.start();
  const alert = `alert().crit(lambda: "v" > 1000.0).stateChangesOnly()`;
  await daemon.define("t", `stream|from().measurement('tiny').groupBy(*)|${alert}`);
  const data = { measurements: ["tiny"], hosts, linesPerBody: LINES_PER_BODY };
  function* feed(firstRound: number, rounds: number): Feed {
    for (const { bytes, lines } of bodies({ ...data, firstRound, rounds })) {
      yield post(WRITE_PATH, bytes, lines);
    }
  }
  await drive(daemon.url, [feed(0, 3)]);
  const before = daemon.cpuSeconds();
  const { points } = await drive(daemon.url, [feed(3, 3)]);
  return daemon.cpuSecondsSince(before) / points;
}

async function series(scale: number): Promise<Figures> {
  const [few, many] = [await pointCost(1e6 * scale), await pointCost(5e6 * scale)];
  return {
    "ns CPU per point": many * 1e9,
    "times the cost at a fifth of the series": many / few,
  };
}

async function latencySpread(scale: number): Promise<Figures> {
  const figures = await latency(50_000, scale);
  const { "alert p50 ms": p50 = 0, "alert p99 ms": p99 = 0 } = figures;
  return { ...figures, "times the median at p99": p99 / p50 };
}

export const SCALE_BENCHES: readonly Measurement[] = [
  ...POST_BENCHES,
  ...RULE_BENCHES,
  {
    name: "alert-list",
    what: "the list of the Alerts page with 50,000 firing alerts",
    targets: { "ms CPU that a ping waits at most": 20, "alerts not counted": 0 },
    run: alertList,
  },
  {
    name: "idle-silences",
    what: "an idle minute with 50,000 firing alerts and 5,000 silences",
    targets: { "% of a core": "release" },
    run: idleSilences,
  },
  {
    name: "escalations",
    what: "60,000 alerts that wait for a handler with `after: 15m`",
    targets: { "alerts sent early": 0 },
    run: pendingEscalations,
  },
  {
    name: "apply",
    what: "`apply` of 1,888 Prometheus rules, and of 400",
    targets: { "times the cost per rule of 400 rules": 1 },
    run: apply,
  },
  {
    name: "oncall-report",
    what: "the on-call report for a rule without a threshold",
    targets: { "range queries": 0 },
    run: onCallReport,
  },
  {
    name: "many-series",
    what: "points of 5,000,000 known series, and of 1,000,000",
    targets: { "times the cost at a fifth of the series": 2 },
    run: series,
  },
  {
    name: "latency-spread",
    what: "from point to notification beside 50,000 points/s",
    // Without the first target, an overloaded machine would meet the second.
    targets: { "alert p50 ms": 2, "alert p99 ms": "release" },
    run: latencySpread,
  },
];
