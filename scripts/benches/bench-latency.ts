/**
 * Measures alert latency and write latency under a fixed background load, and alert latency while
 * many agents authenticate for the first time.
 */

import { drive } from "./bench-client.ts";
import { BenchDaemon } from "./bench-daemon.ts";
import { type Figures, type Measurement, quantile, type Targets } from "./bench-figures.ts";
import { defineTasks, feedsOf, WRITE_PATH } from "./bench-load.ts";
import { runQueueMs } from "./bench-process.ts";
import { probeTask, Receiver } from "./bench-receiver.ts";
import { scenarioOf } from "./bench-scenarios.ts";

const SECONDS = 10;
const SECONDS_MIN = 0.4;
const WARM_SECONDS = 2;
const PROBES_PER_SECOND = 50;
/** The background load and its tasks. */
const BACKGROUND = "windows";

export async function latency(pointsPerSecond: number, scale: number): Promise<Figures> {
  await using receiver = await Receiver.start();
  await using daemon = await BenchDaemon.start();
  const scenario = scenarioOf(BACKGROUND);
  await defineTasks(daemon, scenario, receiver);
  await daemon.define("probe", probeTask(receiver));
  const seconds = (wanted: number): number => Math.max(SECONDS_MIN, wanted * scale);
  const [warm, measured] = [seconds(WARM_SECONDS), seconds(SECONDS)];
  const rounds = Math.ceil((pointsPerSecond * (warm + measured + 1)) / scenario.data.hosts);
  const { hosts } = scenario.data;
  const feeds = rounds === 0 ? [] : feedsOf(scenario.data, { hosts, rounds, each: hosts * rounds });
  const answers: number[] = [];
  let isMeasured = false;
  let isOver = false;
  const background = drive(daemon.url, feeds, {
    pointsPerSecond,
    stop: () => isOver,
    onResponse: (ms) => isMeasured && answers.push(ms),
  });
  background.catch(() => {}); // Prevents an unhandled rejection. The promise is awaited below.
  const probe = { base: daemon.url, path: WRITE_PATH, perSecond: PROBES_PER_SECOND };
  await receiver.probe({ ...probe, seconds: warm });
  isMeasured = true;
  const [cpu, queuedMs] = [daemon.cpuSeconds(), runQueueMs(daemon.pid)];
  const start = performance.now();
  const { p50, p99, sent, lost } = await receiver.probe({ ...probe, seconds: measured });
  const tookMs = performance.now() - start;
  const machine = {
    cores: ((daemon.cpuSeconds() - cpu) * 1000) / tookMs,
    "% of the time waiting for a core": (100 * (runQueueMs(daemon.pid) - queuedMs)) / tookMs,
  };
  isOver = true;
  await background;
  if (sent === 0) throw new Error("no probe was sent");
  answers.sort((a, b) => a - b);
  const alerts = { "alert p50 ms": p50, "alert p99 ms": p99, "alerts lost": lost, ...machine };
  if (answers.length === 0) return alerts;
  const writes = {
    "write p50 ms": quantile(answers, 0.5),
    "write p99 ms": quantile(answers, 0.99),
  };
  return { ...alerts, ...writes };
}

const AGENTS = 200;
/** All agents start within this time. */
const BEGIN_MS = 1_000;
const ADMIN = "u=root&p=long-secret";
const ENVIRONMENT = ["KAPACITOR_HTTP_AUTH_ENABLED=true", "KAPACITOR_AUTH_ENABLED=true"];

async function logins(scale: number): Promise<Figures> {
  await using receiver = await Receiver.start();
  await using daemon = await BenchDaemon.start({ environment: ENVIRONMENT });
  await daemon.command("user", "add", "root", "-admin", "-password", "long-secret");
  const agents = Array.from({ length: Math.ceil(AGENTS * scale) }, (_, i) => `agent${i}`);
  for (const name of agents) {
    const permissions = ["write_points"];
    await daemon.request(`/users?${ADMIN}`, {
      name,
      password: "long-secret",
      type: "normal",
      permissions,
    });
  }
  const dbrps = [{ db: "bench", rp: "autogen" }];
  const probed = { id: "probe", type: "stream", dbrps, script: probeTask(receiver) };
  await daemon.request(`/tasks?${ADMIN}`, { ...probed, status: "enabled" });
  const path = `${WRITE_PATH}&${ADMIN}`;
  const probe = { base: daemon.url, path, perSecond: PROBES_PER_SECOND };
  const seconds = Math.max(SECONDS_MIN, SECONDS * scale);
  await receiver.probe({ ...probe, seconds: SECONDS_MIN });
  const alone = await receiver.probe({ ...probe, seconds });
  const began = performance.now();
  const answers = Promise.all(
    agents.map(async (name, i) => {
      await Bun.sleep((i * BEGIN_MS) / agents.length);
      const given = `${daemon.url}${WRITE_PATH}&u=${name}&p=long-secret`;
      const { status } = await fetch(given, { method: "POST", body: "x v=1", timeout: false });
      return { status, at: performance.now() };
    }),
  );
  const beside = await receiver.probe({ ...probe, seconds });
  const answered = await answers;
  return {
    "alert p50 ms": beside.p50,
    "alert p99 ms": beside.p99,
    "times the alert p99 without logins": beside.p99 / alone.p99,
    "alerts lost": alone.lost + beside.lost,
    "logins refused": answered.filter(({ status }) => status !== 204).length,
    "s until all are in": (Math.max(...answered.map(({ at }) => at)) - began) / 1000,
  };
}

function bench(pointsPerSecond: number, targets: Targets): Measurement {
  return {
    name: `latency-${pointsPerSecond}`,
    what: `alerts beside ${pointsPerSecond.toLocaleString("en")} points/s in bodies of 1,000 lines`,
    targets: { ...targets, "alerts lost": 0 },
    run: (scale) => latency(pointsPerSecond, scale),
  };
}

export const LATENCY_BENCHES: readonly Measurement[] = [
  bench(0, { "alert p50 ms": "release", "alert p99 ms": "release" }),
  bench(20_000, { "alert p50 ms": "release", "alert p99 ms": "release" }),
  bench(50_000, {
    "alert p50 ms": "release",
    "alert p99 ms": "release",
    "write p50 ms": "release",
    "write p99 ms": "release",
  }),
  {
    name: "logins",
    what: `${AGENTS} agents that log in within a second, beside ${PROBES_PER_SECOND} alerts/s`,
    targets: { "times the alert p99 without logins": 2, "alerts lost": 0, "logins refused": 0 },
    run: logins,
  },
];
