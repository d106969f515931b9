/**
 * Runs Kapacitor and then Alertmanager on the same posted alerts: new alerts in 100 groups to one
 * webhook, and then their repeats. In a cluster, each figure is that of the busiest member.
 */

import { join } from "node:path";
import { type AlertmanagerOptions, Alertmanagers, configuration } from "../alertmanager.ts";
import { BenchDaemon } from "../bench-daemon.ts";
import type { Figures, Measurement, Targets } from "../bench-figures.ts";
import { CPU_TICK_SECONDS, cpuSeconds, memoryMiB, writtenMB } from "../bench-process.ts";
import { missingPeer } from "../peers/programs.ts";
import { AlertCounter, AlertSender } from "./posted-alerts.ts";

const REPEATS = 3;
const PING_EVERY_MS = 250;
/** The time for the history and the outcomes to be written after the last notification. */
const WRITTEN_MS = 2_000;

interface Servers extends AsyncDisposable {
  readonly urls: readonly string[];
  readonly pids: readonly number[];
}

interface Setup extends Omit<AlertmanagerOptions, "route"> {
  /** Long enough for all alerts to arrive, so that each group is sent once. */
  readonly wait: string;
}

interface Load extends Pick<Setup, "integrations" | "members"> {
  readonly alerts: number;
}

/** Makes a daemon send the alerts in groups to the webhook. */
type Configure = (daemon: BenchDaemon, setup: Setup) => Promise<unknown>;

const withHandler: Configure = (daemon, { webhookUrl, wait }) =>
  daemon.request("/alerts/topics/prometheus/handlers", {
    id: "hook",
    kind: "post",
    options: { url: webhookUrl },
    group: { by: ["alertname"], wait, interval: wait, max: 1_000 },
  });

export const withRoute: Configure = async (daemon, setup) => {
  const file = join(daemon.directory, "alertmanager.yml");
  await Bun.write(file, configuration(alertmanagerOptions(setup)));
  await daemon.command("apply", file);
};

async function kapacitors(setup: Setup, configure: Configure): Promise<Servers> {
  const stack = new AsyncDisposableStack();
  try {
    const first = stack.use(await BenchDaemon.start());
    const all = [first];
    while (all.length < setup.members) {
      const next = stack.use(await BenchDaemon.start());
      await first.addMember(next);
      all.push(next);
    }
    await configure(first, setup);
    return {
      urls: all.map(({ url }) => url),
      pids: all.map(({ pid }) => pid),
      [Symbol.asyncDispose]: () => stack.disposeAsync(),
    };
  } catch (error) {
    await stack.disposeAsync();
    throw error;
  }
}

export function alertmanagerOptions({ wait, ...options }: Setup): AlertmanagerOptions {
  const route = { group_by: ["alertname"], group_wait: wait, group_interval: wait };
  return { ...options, route };
}

/** Returns the function that stops the pings, and returns the longest wait for a response in ms. */
function startPings(urls: readonly string[]): () => number {
  let longestMs = 0;
  const timer = setInterval(async () => {
    const start = performance.now();
    await Promise.allSettled(urls.map((url) => fetch(`${url}/-/healthy`)));
    longestMs = Math.max(longestMs, performance.now() - start);
  }, PING_EVERY_MS).unref();
  return () => {
    clearInterval(timer);
    return longestMs;
  };
}

/** CPU seconds for the new alerts and for one repeat of all, and the peak memory. */
async function costOf(
  open: (setup: Setup) => Promise<Servers>,
  { alerts, members, integrations = 1 }: Load,
) {
  await using webhook = new AlertCounter();
  const wait = `${Math.min(30_000, alerts)}ms`;
  await using servers = await open({ members, integrations, webhookUrl: webhook.url, wait });
  const { pids, urls } = servers;
  const spent = async (work: () => Promise<void>): Promise<number> => {
    const before = pids.map(cpuSeconds);
    await work();
    return Math.max(CPU_TICK_SECONDS, ...pids.map((pid, i) => cpuSeconds(pid) - (before[i] ?? 0)));
  };
  const sender = new AlertSender(urls, alerts);
  const stopPings = startPings(urls);
  const written = pids.map(writtenMB);
  const fresh = await spent(async () => {
    await sender.postAll();
    await webhook.arrived(alerts * integrations);
    await Bun.sleep(WRITTEN_MS);
  });
  const pingMs = stopPings();
  const freshMB = Math.max(...pids.map((pid, i) => writtenMB(pid) - (written[i] ?? 0)));
  const repeats = await spent(async () => {
    for (let i = 0; i < REPEATS; i++) await sender.postAll();
  });
  const peakMiB = Math.max(...pids.map((pid) => memoryMiB(pid, "peak")));
  return {
    fresh,
    freshMB,
    pingMs,
    repeat: repeats / REPEATS,
    peakMiB,
    duplicates: webhook.duplicates,
  };
}

async function compare(load: Load, configure: Configure): Promise<Figures> {
  const ours = await costOf((setup) => kapacitors(setup, configure), load);
  const theirs = await costOf((setup) => Alertmanagers.open(alertmanagerOptions(setup)), load);
  return {
    "CPU-s for new alerts": ours.fresh,
    "CPU-s for new alerts, Alertmanager": theirs.fresh,
    "times Alertmanager's CPU for new alerts": ours.fresh / theirs.fresh,
    "KB written per alert": (1000 * ours.freshMB) / load.alerts,
    "CPU-s for a repeat": ours.repeat,
    "CPU-s for a repeat, Alertmanager": theirs.repeat,
    "times Alertmanager's CPU for a repeat": ours.repeat / theirs.repeat,
    "MiB peak": ours.peakMiB,
    "MiB peak, Alertmanager": theirs.peakMiB,
    "times Alertmanager's memory": ours.peakMiB / theirs.peakMiB,
    "ms that a ping waits at most": ours.pingMs,
    "alerts twice": ours.duplicates,
  };
}

export function missingAlertmanager(): string | undefined {
  return missingPeer("alertmanager");
}

function bench(alerts: number, targets: Targets = {}): Measurement {
  return {
    name: `posts-${alerts}`,
    what: `${alerts.toLocaleString("en")} posted alerts in 100 groups, beside Alertmanager`,
    targets: {
      "CPU-s for new alerts": "release",
      "times Alertmanager's CPU for a repeat": 1,
      ...targets,
    },
    missing: missingAlertmanager,
    run: (scale, members = 1) =>
      compare({ alerts: Math.ceil(alerts * scale), members }, withHandler),
  };
}

/** A route repeats its whole group if alerts arrive after `group_wait`, so duplicates are correct. */
function routeBench(name: string, load: Load, targets: Targets): Measurement {
  const { alerts, integrations = 1 } = load;
  return {
    ...bench(alerts, targets),
    name,
    what: `${alerts.toLocaleString("en")} alerts through alertmanager.yml (webhooks: ${integrations}, members: ${load.members})`,
    run: (scale, members = 1) =>
      compare(
        { ...load, alerts: Math.ceil(alerts * scale), members: Math.max(members, load.members) },
        withRoute,
      ),
  };
}

const CPU_RATIO = "times Alertmanager's CPU for new alerts";

export const POST_BENCHES: readonly Measurement[] = [
  bench(10_000, { "alerts twice": 0 }),
  bench(100_000, { "alerts twice": 0 }),
  routeBench("routes-20000", { alerts: 20_000, members: 1 }, { "MiB peak": 300 }),
  routeBench("routes-integrations", { alerts: 10_000, members: 1, integrations: 3 }, {}),
  routeBench("routes-cluster", { alerts: 10_000, members: 3 }, { [CPU_RATIO]: 3 }),
];

export const STORM_BENCHES: readonly Measurement[] = [
  routeBench(
    "routes-10000",
    { alerts: 10_000, members: 1 },
    { [CPU_RATIO]: 2, "KB written per alert": 3 },
  ),
  routeBench(
    "routes-100000",
    { alerts: 100_000, members: 1 },
    {
      [CPU_RATIO]: 1.5,
      "times Alertmanager's memory": 2,
      "MiB peak": "release",
      "ms that a ping waits at most": 500,
    },
  ),
];
