/**
 * A team's Telegraf agents in real time. Writes arrive one by one, so CPU caches are cold, and
 * snapshots, timers and garbage collection count in full. InfluxData Kapacitor and the last release,
 * if they are available, get the same writes at the same time.
 */

import { SeededRandom } from "#lib/random.ts";
import { until } from "../../lab/lab.ts";
import { BenchDaemon, DATABASE } from "../bench-daemon.ts";
import type { Figures, Measurement } from "../bench-figures.ts";
import { CPU_TICK_SECONDS, cpuSeconds, memoryMiB, resetPeak } from "../bench-process.ts";
import { ALL_LINES, FLUSH_SECONDS, flushesAt, HOURLY_LINES } from "../fleet/agents.ts";
import { AgentConnection } from "../fleet/connection.ts";
import { AlertSink, countSameAlerts, readEvent } from "./alert-sink.ts";
import {
  defineRules,
  type Server,
  send,
  startRelease,
  startUpstream,
  untilQuiet,
} from "./fleet-servers.ts";
import { missingPeer, releasePath } from "./programs.ts";

const HOSTS = 200;
/** In flushes per host. The history fills the windows of an hour, and the warm-up the others. */
const [HISTORY, WARM, MEASURED] = [360, 54, 18];
const WARM_SPEED = 25;
/** Further flushes in real time, during which the servers release the memory of the fast warm-up. */
const SETTLING = 6;
const WRITE_PATH = `/write?db=${DATABASE}&rp=autogen`;

interface Agent {
  readonly host: number;
  /** When the agent writes, as a share of the flush interval. */
  readonly phase: number;
  readonly connection: AgentConnection;
}

interface Cost {
  readonly cpu: number;
  readonly memory: number;
  readonly alerts: number;
}

function agentsOf({ url }: Server, hosts: number): readonly Agent[] {
  const random = new SeededRandom(1);
  return Array.from({ length: hosts }, (_, host) => ({
    host,
    phase: random.float(),
    connection: new AgentConnection(new URL(url + WRITE_PATH), host, "influxdb"),
  }));
}

/** Like Telegraf, an agent sends a refused write again. */
async function playFlush(agents: readonly Agent[], lines: readonly string[], endMs: number) {
  const bodies = lines.map((text) => Bun.gzipSync(text, { library: "libdeflate" }));
  const spanMs = Math.max(0, endMs - performance.now());
  const write = async ({ host, phase, connection }: Agent): Promise<void> => {
    await Bun.sleep(phase * spanMs);
    const body = bodies[host] as Uint8Array;
    await until("the write is accepted", async () => (await connection.write(body)) === 204);
  };
  await Promise.all([Bun.sleep(spanMs), ...agents.map(write)]);
}

/** Throws unless all servers send the same alerts. */
async function costsOf(servers: readonly Server[], scale: number): Promise<readonly Cost[]> {
  const hosts = Math.ceil(HOSTS * scale);
  const intervalMs = 1_000 * FLUSH_SECONDS * Math.min(1, scale);
  await using stack = new AsyncDisposableStack();
  const sinks = servers.map(() => stack.use(new AlertSink(readEvent)));
  await Promise.all(servers.map((server, i) => defineRules(server, sinks[i] as AlertSink)));
  // The servers' phases are shifted, so that they do not all wake up at the same moment.
  const agents = servers.flatMap((server, i) =>
    agentsOf(server, hosts).map((one) => ({ ...one, phase: (one.phase + i / servers.length) % 1 })),
  );
  for (const { connection } of agents) stack.defer(() => connection.close());
  let flush = Math.floor(Date.now() / 1_000 / FLUSH_SECONDS) - HISTORY - WARM;
  const nextFlush = (lines: typeof ALL_LINES): readonly string[] => {
    const flushOf = flushesAt(lines, flush++ * FLUSH_SECONDS);
    return Array.from({ length: hosts }, (_, host) => flushOf(host));
  };
  for (let i = 0; i < HISTORY; i++) {
    const body = nextFlush(HOURLY_LINES).join("");
    await Promise.all(servers.map((server) => send(server, WRITE_PATH, body)));
  }
  for (let i = 0; i < WARM; i++)
    await playFlush(agents, nextFlush(ALL_LINES), performance.now() + intervalMs / WARM_SPEED);
  const playLive = async (flushes: number): Promise<void> => {
    const startMs = performance.now();
    for (let i = 1; i <= flushes; i++)
      await playFlush(agents, nextFlush(ALL_LINES), startMs + i * intervalMs);
    await Promise.all(servers.map(untilQuiet));
  };
  await playLive(SETTLING);
  for (const { pid } of servers) resetPeak(pid);
  const before = servers.map(({ pid }) => cpuSeconds(pid));
  await playLive(MEASURED);
  return servers.map(({ pid }, i) => ({
    cpu: Math.max(CPU_TICK_SECONDS, cpuSeconds(pid) - (before[i] as number)),
    memory: memoryMiB(pid, "peak"),
    alerts: countSameAlerts((sinks[0] as AlertSink).alerts, (sinks[i] as AlertSink).alerts),
  }));
}

async function run(scale: number): Promise<Figures> {
  await using stack = new AsyncDisposableStack();
  const binary = releasePath();
  const daemon = stack.use(await BenchDaemon.start());
  const others = [
    binary === undefined ? undefined : await startRelease(binary, stack),
    missingPeer("upstream") === undefined ? await startUpstream(stack) : undefined,
  ];
  const servers = [daemon, ...others.filter((server) => server !== undefined)];
  const costs = await costsOf(servers, scale);
  const { cpu, memory, alerts } = costs[0] as Cost;
  const [release, peer] = others.map((server) => server && costs[servers.indexOf(server)]);
  return {
    "CPU-s": cpu,
    "MiB peak": memory,
    ...(release && {
      "times the release's CPU": cpu / release.cpu,
      "times the release's memory": memory / release.memory,
    }),
    ...(peer && {
      "CPU-s, peer": peer.cpu,
      "MiB peak, peer": peer.memory,
      "times the peer's speed": peer.cpu / cpu,
      "times the peer's memory": memory / peer.memory,
    }),
    ...(servers.length > 1 && { "equal alerts": alerts }),
  };
}

export const LIVE_FLEET_BENCH: Measurement = {
  name: "fleet-live",
  what: "three minutes of 200 Telegraf agents and 36 tasks, beside InfluxData Kapacitor and the release",
  targets: {},
  runsRelease: true,
  run,
};
