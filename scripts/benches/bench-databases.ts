/**
 * Benchmarks with databases: a large batch query and a subscription against a real InfluxDB, and a
 * rule over many series against a Prometheus mock.
 */

import { type Influxd, influxdMissing, startInfluxd } from "../lab/influxd.ts";
import { until } from "../lab/lab.ts";
import { PrometheusMock } from "../lab/prometheus-mock.ts";
import { drive, type Prepared } from "./bench-client.ts";
import { BenchDaemon, DATABASE } from "./bench-daemon.ts";
import type { Figures, Measurement } from "./bench-figures.ts";
import { feedsOf, sizeOf } from "./bench-load.ts";
import { probeTask, Receiver } from "./bench-receiver.ts";
import { counter, type Data } from "./bench-scenarios.ts";

const BOUND_MS = 180_000;
const INFLUX_PATH = `/write?db=${DATABASE}&rp=autogen&precision=ns`;
/** The delay between defining the query task and its only run, in seconds. */
const LEAD_SECONDS = 3;
const CPU: Data = { measurements: ["cpu"], hosts: 1_000, points: 1_000_000, linesPerBody: 5_000 };
const STREAM: Data = { ...CPU, points: 200_000, linesPerBody: 1_000 };
const PROBE = { perSecond: 50, pointsPerSecond: 20_000, seconds: 8, secondsMin: 0.4 };

interface Started extends AsyncDisposable {
  readonly influx: Influxd;
}

async function started(): Promise<Started> {
  const influx = await startInfluxd();
  await influx.query(`CREATE DATABASE ${DATABASE}`);
  return { influx, [Symbol.asyncDispose]: () => influx.close() };
}

/**
 * A cron expression for this many seconds from now. It repeats hourly, so it fires once per run.
 */
function onceAt(seconds: number): string {
  const at = new Date(performance.timeOrigin + performance.now() + seconds * 1000);
  return `${at.getUTCSeconds()} ${at.getUTCMinutes()} * * * * *`;
}

async function batch(scale: number): Promise<Figures> {
  await using server = await started();
  const { influx } = server;
  const size = sizeOf(CPU, scale);
  await drive(influx.url, feedsOf(CPU, size, { connections: 2, path: INFLUX_PATH }));
  await using daemon = await BenchDaemon.start({ influxUrl: influx.url });
  await daemon.define(
    "t0",
    `batch|query('SELECT usage_user FROM "${DATABASE}"."autogen"."cpu"').period(36500d)
        .cron('${onceAt(LEAD_SECONDS)}').groupBy('host')
      |mean('usage_user').as('m')|eval(lambda: "m" * 2.0).as('x').keep()
      |alert().crit(lambda: "x" > 1000.0)`,
    "batch",
  );
  daemon.resetPeak();
  const cpu = daemon.cpuSeconds();
  await daemon.untilCounters("t0", BOUND_MS, (seen) => counter(seen, "alert4", "collected") > 0);
  const counters = await daemon.untilCounters(
    "t0",
    BOUND_MS,
    (seen) => counter(seen, "alert4", "collected") === size.hosts,
  );
  const used = daemon.cpuSecondsSince(cpu);
  const lost = size.each - counter(counters, "query1", "points_queried");
  return {
    "points/CPU-s": size.each / used,
    "points lost": lost,
    "MiB peak": daemon.memoryMiB("peak"),
  };
}

async function subscription(scale: number): Promise<Figures> {
  await using server = await started();
  const { influx } = server;
  await using receiver = await Receiver.start();
  await using daemon = await BenchDaemon.start({ influxUrl: influx.url });
  await daemon.define("probe", probeTask(receiver));
  await daemon.define(
    "t0",
    `stream|from().measurement('cpu')|where(lambda: "usage_user" > 50.0)
      |alert().crit(lambda: "usage_user" > 1000.0)`,
  );
  await until(
    "InfluxDB has a subscription",
    async () => {
      const { results } = await influx.query("SHOW SUBSCRIPTIONS");
      return (results[0]?.series ?? []).some(({ name }) => name === DATABASE);
    },
    BOUND_MS,
  );
  const forwarded = (points: number) =>
    daemon.untilCounters("t0", BOUND_MS, (seen) => counter(seen, "where2", "collected") >= points);
  const size = sizeOf(STREAM, scale);
  const cpu = daemon.cpuSeconds();
  const bulk = await drive(influx.url, feedsOf(STREAM, size, { path: INFLUX_PATH }));
  await forwarded(bulk.points);
  const used = daemon.cpuSecondsSince(cpu);
  const { p50, p99, lost, points } = await probed(influx.url, receiver, scale, size.rounds);
  await forwarded(bulk.points + points);
  return {
    "points/CPU-s": bulk.points / used,
    "alert p50 ms": p50,
    "alert p99 ms": p99,
    "alerts lost": lost,
  };
}

/** Measures the alert latency of points written through InfluxDB, under background load. */
async function probed(base: string, receiver: Receiver, scale: number, firstRound: number) {
  const { perSecond, pointsPerSecond } = PROBE;
  const seconds = Math.max(PROBE.secondsMin, PROBE.seconds * scale);
  const { hosts } = STREAM;
  const rounds = Math.ceil((pointsPerSecond * seconds) / hosts);
  const size = { hosts, rounds, each: hosts * rounds };
  const feeds: readonly (readonly Prepared[])[] = feedsOf(STREAM, size, {
    path: INFLUX_PATH,
    firstRound,
  });
  const [report, { points }] = await Promise.all([
    receiver.probe({ base, path: INFLUX_PATH, perSecond, seconds }),
    drive(base, feeds, { pointsPerSecond }),
  ]);
  return { ...report, points };
}

const PROM_SERIES = 10_000;
/** The query interval, in seconds. */
const PROM_EVERY = 10;
const PROM_QUESTIONS = 6;

async function promRule(scale: number): Promise<Figures> {
  const mock = new PrometheusMock();
  try {
    mock.series = Array.from({ length: PROM_SERIES }, (_, i) => ({
      metric: { __name__: "requests", instance: `web${i % 500}:9100`, path: `/${i}`, job: "api" },
      value: String(i % 100),
    }));
    const config = `[[prometheus]]\n  url = "${mock.url}"\n`;
    await using daemon = await BenchDaemon.start({ config });
    await daemon.define(
      "t0",
      `batch|queryProm('requests').every(${PROM_EVERY}s)
        .annotation('summary', '{{ $labels.instance }} has {{ $value | humanize }} requests')
        |alert().crit(lambda: "value" > 90).for(1m).stateChangesOnly().topic('requests')`,
      "batch",
    );
    const answered = (questions: number) =>
      daemon.untilCounters(
        "t0",
        BOUND_MS,
        (seen) => counter(seen, "alert2", "collected") >= questions * PROM_SERIES,
      );
    // The first query creates the groups.
    await answered(1);
    const cpu = daemon.cpuSeconds();
    const questions = Math.max(1, Math.round(PROM_QUESTIONS * scale));
    await answered(1 + questions);
    const used = daemon.cpuSecondsSince(cpu);
    return { "% of a core": (used / (questions * PROM_EVERY)) * 100 };
  } finally {
    await mock.close();
  }
}

export const DATABASE_BENCHES: readonly Measurement[] = [
  {
    name: "prometheus",
    what: "a rule whose question is answered with 10,000 series, each ten seconds",
    targets: { "% of a core": 25 },
    run: promRule,
  },
  {
    name: "batch",
    what: "a batch query of 1,000,000 points in 1,000 groups, mean, eval, alert",
    targets: { "points/CPU-s": "release", "MiB peak": 200, "points lost": 0 },
    missing: influxdMissing,
    run: batch,
  },
  {
    name: "subscription",
    what: "points and alerts through InfluxDB; latency beside 20,000 points/s",
    targets: { "alerts lost": 0 },
    missing: influxdMissing,
    run: subscription,
  },
];
