/**
 * `bench failover`: compares the CPU cost of a member with that of an Alertmanager under the same
 * load.
 */

import { until, Webhook } from "../../lab/lab.ts";
import { Alertmanagers } from "../alertmanager.ts";
import { cpuSeconds } from "../bench-process.ts";

/** Time for the JIT compiler and the garbage collector to settle. */
const SETTLED_MS = 60_000;
/** Long enough to make the granularity of Linux's CPU accounting negligible. */
const IDLE_SAMPLE_MS = 60_000;

/** The timeout for the last alerts of a load, and the extra wait for duplicates, in ms. */
const ARRIVAL_BOUND_MS = 60_000;
const REPEATS_MS = 1_000;

const worst = (values: readonly number[]): number => Math.max(...values);

/**
 * The CPU cost of a cluster member: a share of one core when idle, and seconds per 1,000 alerts.
 * `worst` is the maximum over all members, and `mean` the average.
 */
export interface Cost {
  /** Idle cost right after startup, and after the garbage collector has settled. */
  readonly early: number;
  readonly quiet: number;
  /** The cost of the first and of the second thousand alerts. */
  readonly cold: { readonly mean: number; readonly worst: number };
  readonly warm: { readonly mean: number; readonly worst: number };
}

/**
 * Concurrent calls measure idle cost at the same time, because a shared machine's speed varies.
 * They measure alert cost one after the other.
 */
export async function costOf(
  pids: readonly number[],
  thousand: (name: string) => Promise<unknown>,
): Promise<Cost> {
  const spent = async (work: () => Promise<unknown>): Promise<readonly [number[], number]> => {
    const before = pids.map(cpuSeconds);
    const start = performance.now();
    await work();
    const used = pids.map((pid, i) => cpuSeconds(pid) - (before[i] ?? 0));
    return [used, (performance.now() - start) / 1_000];
  };
  const sample = async (): Promise<number> => {
    const [used, time] = await spent(() => Bun.sleep(IDLE_SAMPLE_MS));
    return worst(used) / time;
  };
  await Bun.sleep(2_000);
  const early = await sample();
  await Bun.sleep(SETTLED_MS);
  const quiet = await sample();
  const alerts = (name: string): Promise<Cost["warm"]> =>
    alone(async () => {
      const [used, time] = await spent(() => thousand(name));
      const own = used.map((seconds) => seconds - quiet * time);
      return { mean: own.reduce((sum, one) => sum + one, 0) / own.length, worst: worst(own) };
    });
  return { early, quiet, cold: await alerts("cold"), warm: await alerts("warm") };
}

let line: Promise<unknown> = Promise.resolve();

/** Runs `work` after all earlier calls have finished. */
function alone<T>(work: () => Promise<T>): Promise<T> {
  const result = line.then(work);
  line = result.catch(() => {});
  return result;
}

/** Alertmanager's cost on the machine where the limits were calibrated. */
export const PEER_THERE = { quiet: 0.0028, warm: { mean: 0.9 } } as const;

/** Measures the cost of three Alertmanagers on this machine, with the same load. */
export async function peerCost({
  alerts,
  perSecond,
  responseMs,
}: Readonly<Record<"alerts" | "perSecond" | "responseMs", number>>): Promise<Cost> {
  const webhook = new Webhook("127.0.0.1");
  webhook.delayMs = responseMs;
  // Each alert forms its own group, and so causes one notification, like an event with a unique ID.
  const route = { group_by: ["..."], group_wait: "1s" };
  await using peers = await Alertmanagers.open({ members: 3, webhookUrl: webhook.url, route });
  try {
    return await costOf(peers.pids, async (name) => {
      const expected = webhook.received.length + alerts;
      const start = performance.now();
      for (let i = 0; i < alerts; i++) {
        const wait = start + (i * 1_000) / perSecond - performance.now();
        if (wait > 0) await Bun.sleep(wait);
        void peers.raise(`${name}${i}`);
      }
      const all = (): boolean => webhook.received.length >= expected;
      await until("all alerts of the Alertmanagers", all, ARRIVAL_BOUND_MS);
      await Bun.sleep(REPEATS_MS);
    });
  } finally {
    await webhook.close();
  }
}

export function costText({ early, quiet, cold, warm }: Cost): string {
  const [mean, most, coldMean] = [warm.mean, warm.worst, cold.mean].map((one) => one.toFixed(2));
  return `${percent(quiet)} (at first ${percent(early)}) / ${mean} s, largest ${most} (first thousand ${coldMean})`;
}

const percent = (share: number): string => `${(share * 100).toFixed(2)} %`;
