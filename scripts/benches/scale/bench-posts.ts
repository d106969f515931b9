/**
 * Runs Kapacitor and then Alertmanager on the same posted alerts: new alerts in 100 groups to one
 * webhook, and then their repeats. In a cluster, each figure is that of the busiest member.
 */

import { join } from "node:path";
import { type AlertmanagerOptions, Alertmanagers, configuration } from "../alertmanager.ts";
import { BenchDaemon } from "../bench-daemon.ts";
import type { Figures, Measurement } from "../bench-figures.ts";
import { CPU_TICK_SECONDS, cpuSeconds, memoryMiB } from "../bench-process.ts";
import { AlertCounter, AlertSender } from "./posted-alerts.ts";

const REPEATS = 3;
/** The time for the history and the outcomes to be written after the last notification. */
const WRITTEN_MS = 2_000;

interface Servers extends AsyncDisposable {
  readonly urls: readonly string[];
  readonly pids: readonly number[];
}

interface Setup {
  readonly members: number;
  readonly webhookUrl: string;
  /** Long enough for all alerts to arrive, so that each group is sent once. */
  readonly wait: string;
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

const withRoute: Configure = async (daemon, setup) => {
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

function alertmanagerOptions({ members, webhookUrl, wait }: Setup): AlertmanagerOptions {
  const route = { group_by: ["alertname"], group_wait: wait, group_interval: wait };
  return { members, webhookUrl, route };
}

/** CPU seconds for the new alerts and for one repeat of all, and the peak memory. */
async function costOf(open: (setup: Setup) => Promise<Servers>, alerts: number, members: number) {
  await using webhook = new AlertCounter();
  const wait = `${Math.min(30_000, alerts)}ms`;
  await using servers = await open({ members, webhookUrl: webhook.url, wait });
  const { pids, urls } = servers;
  const spent = async (work: () => Promise<void>): Promise<number> => {
    const before = pids.map(cpuSeconds);
    await work();
    return Math.max(CPU_TICK_SECONDS, ...pids.map((pid, i) => cpuSeconds(pid) - (before[i] ?? 0)));
  };
  const sender = new AlertSender(urls, alerts);
  const fresh = await spent(async () => {
    await sender.postAll();
    await webhook.arrived(alerts);
    await Bun.sleep(WRITTEN_MS);
  });
  const repeats = await spent(async () => {
    for (let i = 0; i < REPEATS; i++) await sender.postAll();
  });
  const peakMiB = Math.max(...pids.map((pid) => memoryMiB(pid, "peak")));
  return { fresh, repeat: repeats / REPEATS, peakMiB, duplicates: webhook.duplicates };
}

async function compare(alerts: number, members: number, configure: Configure): Promise<Figures> {
  const ours = await costOf((setup) => kapacitors(setup, configure), alerts, members);
  const theirs = await costOf(
    (setup) => Alertmanagers.open(alertmanagerOptions(setup)),
    alerts,
    members,
  );
  return {
    "CPU-s for new alerts": ours.fresh,
    "CPU-s for new alerts, Alertmanager": theirs.fresh,
    "times Alertmanager's CPU for new alerts": ours.fresh / theirs.fresh,
    "CPU-s for a repeat": ours.repeat,
    "CPU-s for a repeat, Alertmanager": theirs.repeat,
    "times Alertmanager's CPU for a repeat": ours.repeat / theirs.repeat,
    "MiB peak": ours.peakMiB,
    "MiB peak, Alertmanager": theirs.peakMiB,
    "times Alertmanager's memory": ours.peakMiB / theirs.peakMiB,
    "alerts twice": ours.duplicates,
  };
}

function bench(alerts: number, targets: Figures = {}): Measurement {
  return {
    name: `posts-${alerts}`,
    what: `${alerts.toLocaleString("en")} posted alerts in 100 groups, beside Alertmanager`,
    targets: {
      "times Alertmanager's CPU for new alerts": 2,
      "times Alertmanager's CPU for a repeat": 1,
      ...targets,
    },
    missing: () => (Alertmanagers.isInstalled() ? undefined : "Alertmanager is not installed"),
    run: (scale, members = 1) => compare(Math.ceil(alerts * scale), members, withHandler),
  };
}

export const POST_BENCHES: readonly Measurement[] = [
  bench(10_000, { "alerts twice": 0 }),
  bench(100_000, { "times Alertmanager's memory": 1.3, "alerts twice": 0 }),
  // A route repeats its whole group if alerts arrive after `group_wait`, so duplicates are correct.
  {
    ...bench(100_000),
    name: "routes-100000",
    what: "100,000 posted alerts, with the same alertmanager.yml for both servers",
    run: (scale, members = 1) => compare(Math.ceil(100_000 * scale), members, withRoute),
  },
];
