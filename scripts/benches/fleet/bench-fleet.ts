/** A fleet of Telegraf agents in real time, with full windows and periodic snapshots. */

import { BenchDaemon, DATABASE } from "../bench-daemon.ts";
import type { Figures, Measurement } from "../bench-figures.ts";
import { mainThreadMs, writtenMB } from "../bench-process.ts";
import { Receiver } from "../bench-receiver.ts";
import { counter } from "../bench-scenarios.ts";
import { ALL_LINES, FLUSH_SECONDS, flushesAt, HOURLY_LINES } from "./agents.ts";
import { AgentConnection } from "./connection.ts";
import { fleetRules } from "./rules.ts";

const HOSTS = 5_000;
/** A trial run with fewer hosts sends at the rate of this many, and so ends sooner. */
export const PACED_HOSTS_MIN = 1_000;
/** In flushes per host. The measured ones take two snapshot intervals. */
const [HISTORY, WARM, MEASURED] = [360, 3, 12];
const FIRST_SECOND = 1_700_000_000;

const secondOf = (flush: number): number => FIRST_SECOND + flush * FLUSH_SECONDS;
export const writeUrl = ({ url }: BenchDaemon): URL =>
  new URL(`${url}/write?db=${DATABASE}&rp=autogen`);

async function fillWindows(daemon: BenchDaemon, hosts: number): Promise<void> {
  for (let flush = 0; flush < HISTORY; flush++) {
    const flushOf = flushesAt(HOURLY_LINES, secondOf(flush));
    const body = Array.from({ length: hosts }, (_, host) => flushOf(host)).join("");
    const response = await fetch(writeUrl(daemon), { method: "POST", body });
    if (response.status !== 204)
      throw new Error(`write: ${response.status} ${await response.text()}`);
  }
}

/** Compresses the flushes beforehand, so that the benchmark needs little CPU while it measures. */
export function bodiesOf(hosts: number, first: number, count: number): readonly Uint8Array[] {
  return Array.from({ length: count }, (_, i) => {
    const flushOf = flushesAt(ALL_LINES, secondOf(first + i));
    const options = { level: 1, library: "libdeflate" } as const;
    // The result is a view of a much larger buffer.
    return Array.from({ length: hosts }, (_, host) => Bun.gzipSync(flushOf(host), options).slice());
  }).flat();
}

/**
 * Sends the bodies `gapMs` apart, whether or not the daemon keeps up. Returns the response times of
 * the accepted ones in ascending order.
 */
export async function play(
  agents: readonly AgentConnection[],
  bodies: readonly Uint8Array[],
  gapMs: number,
): Promise<readonly number[]> {
  const startMs = performance.now();
  const times: number[] = [];
  const responses: Promise<void>[] = [];
  for (const [i, body] of bodies.entries()) {
    const waitMs = startMs + i * gapMs - performance.now();
    if (waitMs > 0) await Bun.sleep(waitMs);
    const sentMs = performance.now();
    const response = (agents[i % agents.length] as AgentConnection).write(body);
    responses.push(
      response.then((status) => {
        if (status === 204) times.push(performance.now() - sentMs);
      }),
    );
  }
  await Promise.all(responses);
  return times.sort((a, b) => a - b);
}

async function fleet(scale: number): Promise<Figures> {
  const hosts = Math.ceil(HOSTS * scale);
  await using receiver = await Receiver.start();
  await using daemon = await BenchDaemon.start();
  for (const [i, script] of fleetRules(receiver.url).entries())
    await daemon.define(`t${i}`, script);
  await fillWindows(daemon, hosts);
  // The restart stores the history, so that the measured snapshots are ordinary ones.
  await daemon.stop("SIGTERM");
  await daemon.restart();
  const bodies = bodiesOf(hosts, HISTORY, WARM + MEASURED);
  const agents = Array.from(
    { length: hosts },
    (_, i) => new AgentConnection(writeUrl(daemon), i, "influxdb"),
  );
  const gapMs = (1000 * FLUSH_SECONDS) / Math.max(hosts, PACED_HOSTS_MIN);
  const warm = await play(agents, bodies.slice(0, WARM * hosts), gapMs);
  daemon.resetPeak();
  const [startMs, cpu, written] = [performance.now(), daemon.cpuSeconds(), writtenMB(daemon.pid)];
  const mainMs = mainThreadMs(daemon.pid);
  const times = await play(agents, bodies.slice(WARM * hosts), gapMs);
  const seconds = (performance.now() - startMs) / 1000;
  for (const agent of agents) agent.close();
  return {
    hosts,
    "% of a core": (100 * daemon.cpuSecondsSince(cpu)) / seconds,
    "% on the main thread": (mainThreadMs(daemon.pid) - mainMs) / 10 / seconds,
    "write p99 ms": times[Math.floor(0.99 * times.length)] ?? Number.NaN,
    "write max ms": times.at(-1) ?? Number.NaN,
    "MiB peak": daemon.memoryMiB("peak"),
    "MB written per minute": (60 * (writtenMB(daemon.pid) - written)) / seconds,
    "bodies refused": hosts * MEASURED - times.length,
    "points lost":
      warm.length + times.length - counter(await daemon.counters("t0"), "window2", "collected"),
  };
}

export const FLEET_BENCH: Measurement = {
  name: "fleet",
  what: "5,000 Telegraf agents in real time, and 36 tasks with windows of up to an hour",
  targets: { "% on the main thread": 50, "points lost": 0 },
  run: fleet,
};
