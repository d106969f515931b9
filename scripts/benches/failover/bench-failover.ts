/**
 * `bench failover`: measures duplicate and late notifications under faults, and the CPU cost of
 * a member.
 *
 * Unless a row says otherwise, it uses three real members with default settings and encryption, a
 * webhook that responds in 5 ms, and 1,000 alerts at 50 per second. `must` is the required limit,
 * and `should` the goal. An argument selects rows by name. Network partitions need network
 * namespaces.
 */

import { loadavg } from "node:os";
import {
  type ClusterMember,
  type ClusterOptions,
  point,
  TestCluster,
} from "../../lab/cluster-lab.ts";
import { runWhileServing, until } from "../../lab/lab.ts";
import { NetLab, netLabProblem } from "../../lab/net-lab.ts";
import { Alertmanagers } from "../alertmanager.ts";
import type { Figures, Measurement } from "../bench-figures.ts";
import { memoryMiB } from "../bench-process.ts";
import {
  addMember,
  isExplained,
  LoadFeed,
  type Outcome,
  outcomeOf,
  removeFirstOwner,
  warmUp,
} from "../load-feed.ts";
import { costOf, costText, PEER_THERE, peerCost } from "./bench-cost.ts";

/** The `[cluster]` settings of all members, which enable encryption. */
const SEALED = `encryption-keys = ["${Buffer.alloc(32, 7).toString("base64")}"]`;

const ALERTS = 1_000;
const PER_SECOND = 50;
const RESPONSE_MS = 5;
/** How long to wait for duplicates. Longer than the takeover delay of two owners. */
const QUIET_MS = 22_000;
const ARRIVAL_BOUND_MS = 60_000;
/** How long duplicates may still arrive after a partition heals, in ms. */
const HEALING_MS = 1_000;

interface Figure {
  readonly ours: string;
  readonly must: boolean;
  readonly should: boolean;
}

interface Row {
  readonly name: string;
  readonly must: string;
  readonly should: string;
  run(): Promise<Figure>;
}

const ROWS: readonly Row[] = [
  {
    name: "no fault",
    must: "0 extra, ≤ 13 ms",
    should: "0, p50 ≤ 3 ms",
    run: () =>
      loaded({ rounds: 3 }, (o) => [
        // The limit was measured in whole ms.
        o.extra === 0 && Math.round(o.longestMs) <= 13,
        o.extra === 0 && o.p50Ms <= 3,
      ]),
  },
  {
    name: "no fault, task with state",
    must: "0 extra, p99 ≤ 50 ms",
    should: "0, p50 ≤ 10 ms",
    run: () =>
      loaded({ rounds: 3, hasState: true }, (o) => [
        o.extra === 0 && o.p99Ms <= 50,
        o.extra === 0 && o.p50Ms <= 10,
      ]),
  },
  {
    name: "1,000 at once",
    must: "0 extra, ≤ 1 s",
    should: "0, ≤ 0.5 s",
    run: () =>
      loaded({ perSecond: Number.POSITIVE_INFINITY }, (o) => [
        o.extra === 0 && o.longestMs <= 1_000,
        o.extra === 0 && o.longestMs <= 500,
      ]),
  },
  {
    name: "first owner killed",
    must: "≤ 2 extra, ≤ 1 s",
    should: "≤ 1, ≤ 0.3 s",
    run: () =>
      loaded({ fault: async ({ first }) => void (await first.process.kill("SIGKILL")) }, (o) => [
        o.extra <= 2 && o.longestMs <= 1_000,
        o.extra <= 1 && o.longestMs <= 300,
      ]),
  },
  {
    name: "first owner paused 20 s",
    // An owner that has just reported a backlog is trusted until its next report is due.
    must: "≤ 3 extra, ≤ 13.4 s",
    should: "≤ 1, ≤ 10.1 s",
    run: () =>
      loaded({ alerts: 1_500, atShare: 0.2, fault: paused(20_000) }, (o) => [
        o.extra <= 3 && o.longestMs <= 13_400,
        o.extra <= 1 && o.longestMs <= 10_100,
      ]),
  },
  {
    name: "first owner cut off 20 s",
    must: "≤ 1 per alert and side, 0 after it",
    should: "≤ 0.9 per alert",
    run: () => cutOff(20_000, (extra, inCut) => [true, extra <= 0.9 * inCut]),
  },
  {
    name: "first owner cut off 5 s",
    must: "0 extra",
    should: "0",
    run: () => cutOff(5_000, (extra) => [extra === 0, extra === 0]),
  },
  {
    name: "slow endpoint (5 s, wait 2 s)",
    must: "0 extra",
    should: "0",
    run: () =>
      loaded({ alerts: 96, responseMs: 5_000, settings: 'delay-per-member = "2s"' }, (o) => [
        o.extra === 0,
        o.extra === 0,
      ]),
  },
  { name: "views equal after healing", must: "≤ 5 s", should: "≤ 1 s", run: healing },
  {
    name: "first start: all seen / ready",
    must: "≤ 1 s / ≤ 3 s",
    should: "≤ 0.5 s / ≤ 1 s",
    run: firstStart,
  },
  {
    name: "one more member: seen / ready",
    must: "≤ 0.5 s / ≤ 3 s",
    should: "≤ 0.1 s / ≤ 1 s",
    run: oneMore,
  },
  {
    name: "CPU: quiet / per 1,000 alerts",
    must: "≤ 0.6 % / ≤ 1.2 s, scaled",
    should: "≤ 0.3 % / ≤ 0.5 s",
    run: processorTime,
  },
  {
    name: "10,000 at 500/s",
    must: "0 extra, ≤ 1 s",
    should: "p99 ≤ 50 ms",
    run: () =>
      loaded(HEAVY, (o) => [o.extra === 0 && o.longestMs <= 1_000, o.extra === 0 && o.p99Ms <= 50]),
  },
  {
    name: "… a member killed each 5 s",
    must: "0 lost, extra in flight at a kill",
    should: "≤ 10 extra",
    run: killing,
  },
  {
    name: "… one added, one removed",
    must: "0 lost, 0 extra",
    should: "≤ 1 s",
    run: () =>
      loaded(
        {
          ...HEAVY,
          atShare: 0.3,
          async fault({ cluster, feed }) {
            await addMember(cluster);
            await feed.reached(6_000);
            await removeFirstOwner(cluster, feed);
          },
        },
        (o) => [o.extra === 0, o.extra === 0 && o.longestMs <= 1_000],
      ),
  },
  {
    name: "… an owner stopped 8 s",
    must: "0 lost, 0 extra",
    should: "≤ 8.5 s",
    run: () =>
      loaded({ ...HEAVY, atShare: 0.2, fault: paused(8_000) }, (o) => [
        o.extra === 0,
        o.extra === 0 && o.longestMs <= 8_500,
      ]),
  },
];

const HEAVY = { alerts: 10_000, perSecond: 500, settings: "redundancy = 2" } as const;

interface Scene {
  readonly cluster: TestCluster;
  readonly feed: LoadFeed;
  readonly first: ClusterMember;
}

interface Load {
  readonly alerts?: number;
  readonly perSecond?: number;
  readonly responseMs?: number;
  /** The `[alert]` settings. If absent, the defaults apply. */
  readonly settings?: string;
  /** The fault is injected after this share of the alerts is written. The default is half. */
  readonly atShare?: number;
  /** The number of runs, 1 by default. The run with the median maximum delay is evaluated. */
  readonly rounds?: number;
  readonly hasState?: boolean;
  readonly fault?: (scene: Scene) => Promise<void>;
}

/** Checks an outcome against the `must` and `should` limits. No notification may be lost. */
type Checker = (outcome: Outcome) => readonly [must: boolean, should: boolean];

/** Runs all rows, or those whose name contains the text, and prints the table. */
export async function benchFailover(only = ""): Promise<void> {
  const widths = [32, 74, 36, 22, 10];
  const line = (cells: readonly string[]): string =>
    cells.map((cell, i) => cell.padEnd(widths[i] ?? 0)).join("");
  // Prints the load average, because timings are only meaningful on an idle machine.
  console.log(line(["case", "ours", "must", "should", "verdict", "load"]));
  for (const { name, must, should, run } of ROWS) {
    if (!name.includes(only)) continue;
    try {
      const figure = await run();
      const verdict = figure.must ? (figure.should ? "ok" : "must only") : "MISSED";
      console.log(line([name, figure.ours, must, should, verdict, load()]));
    } catch (error) {
      console.log(
        line([name, error instanceof Error ? error.message : String(error), must, should]),
      );
    }
  }
}

/** Runs `work` with a temporary cluster. */
async function withCluster<T>(
  options: ClusterOptions,
  work: (cluster: TestCluster) => Promise<T>,
): Promise<T> {
  const cluster = await TestCluster.open({ ...options, cluster: SEALED });
  try {
    cluster.webhook.delayMs = RESPONSE_MS;
    await warmUp(cluster);
    return await work(cluster);
  } finally {
    await cluster.close();
  }
}

async function withHosts<T>(work: (lab: NetLab, cluster: TestCluster) => Promise<T>): Promise<T> {
  const problem = netLabProblem();
  if (problem !== undefined) throw new Error(`skipped: ${problem}`);
  const lab = await NetLab.open(3);
  try {
    return await withCluster({ lab, alert: "" }, (cluster) => work(lab, cluster));
  } finally {
    await lab.close();
  }
}

function firstOf(cluster: TestCluster): ClusterMember {
  const [first] = cluster.ranking();
  if (first === undefined) throw new Error("no member");
  return first;
}

/** Loads a cluster, injects a fault, and evaluates the notifications. */
function loaded(load: Load, judge: Checker): Promise<Figure> {
  const { alerts = ALERTS, perSecond = PER_SECOND, settings = "", atShare = 0.5, fault } = load;
  return withCluster({ alert: settings, hasState: load.hasState === true }, async (cluster) => {
    const first = firstOf(cluster);
    cluster.webhook.delayMs = load.responseMs ?? RESPONSE_MS;
    const outcomes: Outcome[] = [];
    for (let round = 1; round <= (load.rounds ?? 1); round++) {
      const feed = new LoadFeed(cluster, { alerts, perSecond, name: `alert${round}.` });
      if (fault !== undefined) {
        await feed.reached(alerts * atShare);
        await fault({ cluster, feed, first });
      }
      const bounds = { boundMs: ARRIVAL_BOUND_MS, quietMs: QUIET_MS };
      outcomes.push(await outcomeOf(cluster, feed, bounds));
    }
    const outcome = middleOf(outcomes);
    const [must, should] = judge(outcome);
    const none = outcome.lost === 0;
    return { ours: text(outcome), must: none && must, should: none && should };
  });
}

/** The run with the median maximum delay, combined with the losses and duplicates of all runs. */
function middleOf(outcomes: readonly Outcome[]): Outcome {
  const sorted = outcomes.toSorted((a, b) => a.longestMs - b.longestMs);
  const middle = sorted[Math.floor(sorted.length / 2)];
  if (middle === undefined) throw new Error("no round");
  const sum = (of: (one: Outcome) => number): number =>
    outcomes.reduce((total, one) => total + of(one), 0);
  return { ...middle, extra: sum((one) => one.extra), lost: sum((one) => one.lost) };
}

function text({ extra, lost, p50Ms, p99Ms, longestMs }: Outcome): string {
  const times = [p50Ms, p99Ms].map((ms) => ms.toFixed(1)).join(" / ");
  return `${extra} extra, ${lost} lost, p50 / p99 ${times} ms, longest ${longestMs.toFixed(0)} ms`;
}

function paused(ms: number): NonNullable<Load["fault"]> {
  return async ({ first: { process } }) => {
    await process.kill("SIGSTOP");
    await Bun.sleep(ms);
    await process.kill("SIGCONT");
  };
}

/**
 * Partitions the first owner from the other members. Clients and the webhook still reach all
 * members.
 */
function cutOff(
  ms: number,
  judge: (extra: number, inCut: number) => readonly [boolean, boolean],
): Promise<Figure> {
  return withHosts(async (lab, cluster) => {
    const place = cluster.members.indexOf(firstOf(cluster));
    const others = [0, 1, 2].filter((other) => other !== place);
    const alerts = ((ms + 10_000) / 1_000) * PER_SECOND;
    const feed = new LoadFeed(cluster, { alerts, perSecond: PER_SECOND, name: "alert" });
    await feed.reached(5 * PER_SECOND);
    const before = feed.written.size;
    lab.cut([place], others);
    await Bun.sleep(ms);
    lab.heal();
    const healedAt = performance.now();
    const inCut = feed.written.size - before;
    const bounds = { boundMs: ARRIVAL_BOUND_MS, quietMs: QUIET_MS };
    const outcome = await outcomeOf(cluster, feed, bounds);
    const after = outcome.repeats.filter((times) => (times.at(-1) ?? 0) > healedAt + HEALING_MS);
    const [must, should] = judge(outcome.extra, inCut);
    const none = outcome.lost === 0 && after.length === 0 && outcome.most <= 2;
    return {
      ours: `${outcome.extra} extra of ${inCut} in the cut, ${after.length} after it, ${outcome.lost} lost, longest ${outcome.longestMs.toFixed(0)} ms`,
      must: none && must,
      should: none && should,
    };
  });
}

async function allAlive(cluster: TestCluster, members = cluster.members): Promise<boolean> {
  const views = await Promise.all(members.map((member) => cluster.view(member).catch(() => null)));
  return views.every(
    (view) =>
      (view?.members.filter(({ status }) => status === "alive").length ?? 0) >= members.length,
  );
}

/** Milliseconds until the condition holds. */
async function timeUntil(what: string, holds: () => Promise<boolean>): Promise<number> {
  const start = performance.now();
  await until(what, holds, ARRIVAL_BOUND_MS);
  return performance.now() - start;
}

function healing(): Promise<Figure> {
  return withHosts(async (lab, cluster) => {
    lab.cut([0], [1, 2]);
    await timeUntil("both sides call the other failed", async () => {
      const views = await Promise.all(cluster.members.map((member) => cluster.view(member)));
      return views.every(({ members }) => members.some(({ status }) => status === "failed"));
    });
    await Bun.sleep(15_000);
    lab.heal();
    const ms = await timeUntil("all views are equal", () => allAlive(cluster));
    return { ours: seconds(ms), must: ms <= 5_000, should: ms <= 1_000 };
  });
}

/** Measures a simultaneous start of all members of an existing cluster. */
function firstStart(): Promise<Figure> {
  return withCluster({ alert: "" }, async (cluster) => {
    await Promise.all(cluster.members.map(({ process }) => process.kill("SIGTERM")));
    cluster.webhook.received.length = 0;
    const start = performance.now();
    const starting = Promise.all(cluster.members.map(({ process }) => process.start()));
    const seenMs = await timeUntil("all see all", () => allAlive(cluster));
    await starting;
    await cluster.write(point("start", "CRITICAL", 0));
    await until(
      "the first notification",
      () => cluster.webhook.received.length > 0,
      ARRIVAL_BOUND_MS,
    );
    const readyMs = performance.now() - start;
    return {
      ours: `${seconds(seenMs)} / ${seconds(readyMs)}`,
      must: seenMs <= 1_000 && readyMs <= 3_000,
      should: seenMs <= 500 && readyMs <= 1_000,
    };
  });
}

/** Measures the time from adding a running member until it has sent its first notification. */
function oneMore(): Promise<Figure> {
  return withCluster({ alert: "" }, async (cluster) => {
    const added = await cluster.startMember(3);
    await cluster.defineTask("t", [added]);
    const topic = Array.from({ length: 100 }, (_, i) => `more${i}`).find(
      (name) => cluster.ranking(name)[0]?.id === added.id,
    );
    if (topic === undefined) throw new Error("no topic is the new member's");
    await cluster.defineTask(topic);
    cluster.defineHandler(cluster.at(0), topic, "hook");
    cluster.webhook.received.length = 0;
    const token = await runWhileServing(
      "kapacitorctl",
      "member",
      "token",
      "-url",
      added.process.url,
    );
    const start = performance.now();
    const words = ["member", "add", "-url", cluster.at(0).process.url, added.process.rpcAddress];
    const adding = runWhileServing("kapacitorctl", ...words, "-token", token.trim());
    const seenMs = await timeUntil("seen by all", () => allAlive(cluster));
    await adding;
    const sent = async (): Promise<number> =>
      (await cluster.counters("primary-handle-count"))[3] ?? 0;
    const before = await sent();
    for (let i = 0; (await sent()) === before; i++) {
      await cluster.write(point(`more${i}`, "CRITICAL", 0));
      await Bun.sleep(20);
    }
    const readyMs = performance.now() - start;
    return {
      ours: `${seconds(seenMs)} / ${seconds(readyMs)}`,
      must: seenMs <= 500 && readyMs <= 3_000,
      should: seenMs <= 100 && readyMs <= 1_000,
    };
  });
}

async function thousand(cluster: TestCluster, name = "cost"): Promise<void> {
  const feed = new LoadFeed(cluster, { alerts: ALERTS, perSecond: PER_SECOND, name });
  await outcomeOf(cluster, feed, { boundMs: ARRIVAL_BOUND_MS, quietMs: 1_000 });
}

async function memberMemory(): Promise<Figures> {
  const cluster = await TestCluster.open({ alert: "", cluster: SEALED });
  const largest = (): number =>
    Math.max(...cluster.members.map(({ process }) => memoryMiB(process.pid, "now")));
  try {
    cluster.webhook.delayMs = RESPONSE_MS;
    await Bun.sleep(5_000);
    const idle = largest();
    await thousand(cluster);
    return { "MiB idle": idle, "MiB growth": largest() - idle };
  } finally {
    await cluster.close();
  }
}

export const MEMBER_MEMORY_BENCH: Measurement = {
  name: "member-memory",
  what: "the largest of three members, idle and after 1,000 alerts",
  targets: { "MiB idle": "release", "MiB growth": "release" },
  run: memberMemory,
};

/**
 * Measures a member's steady-state CPU cost, when idle and per 1,000 alerts after JIT warm-up. The
 * limits are multiples of Alertmanager's cost on the same machine, if it is installed.
 */
async function processorTime(): Promise<Figure> {
  const [ours, peer] = await withCluster({ alert: "" }, (cluster) =>
    Promise.all([
      costOf(
        cluster.members.map(({ process }) => process.pid),
        (name) => thousand(cluster, name),
      ),
      Alertmanagers.isInstalled()
        ? peerCost({ alerts: ALERTS, perSecond: PER_SECOND, responseMs: RESPONSE_MS })
        : undefined,
    ]),
  );
  const { quiet: peerQuiet, warm: peerWarm } = peer ?? PEER_THERE;
  const within = (quiet: number, mean: number): boolean =>
    ours.quiet <= (quiet * peerQuiet) / PEER_THERE.quiet &&
    ours.warm.mean <= (mean * peerWarm.mean) / PEER_THERE.warm.mean;
  const beside = peer === undefined ? "not installed" : costText(peer);
  return {
    ours: `${costText(ours)}; Alertmanager: ${beside}`,
    must: within(0.006, 1.2),
    should: within(0.003, 0.5),
  };
}

function killing(): Promise<Figure> {
  return withCluster({ alert: HEAVY.settings }, async (cluster) => {
    const feed = new LoadFeed(cluster, { ...HEAVY, name: "alert" });
    const killedAt: number[] = [];
    await feed.reached(HEAVY.perSecond);
    while (feed.written.size < HEAVY.alerts) {
      const victim = cluster.at(Math.floor(Math.random() * cluster.members.length));
      killedAt.push(performance.now());
      await victim.process.kill("SIGKILL");
      await victim.process.start();
      await Bun.sleep(5_000);
    }
    const outcome = await outcomeOf(cluster, feed, {
      boundMs: ARRIVAL_BOUND_MS,
      quietMs: QUIET_MS,
    });
    const explained = outcome.repeats.filter((times) => isExplained(times, killedAt)).length;
    const unexplained = outcome.repeats.length - explained;
    return {
      ours: `${text(outcome)}; ${killedAt.length} kills, ${unexplained} unexplained`,
      must: outcome.lost === 0 && unexplained === 0,
      should: outcome.lost === 0 && outcome.extra <= 10,
    };
  });
}

const load = (): string => (loadavg()[0] ?? 0).toFixed(1);

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(2)} s`;
