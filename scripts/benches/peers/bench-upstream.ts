/** Sends the same Telegraf fleet to Kapacitor and to InfluxData Kapacitor in turn, at full speed. */

import { freePort, until } from "../../lab/lab.ts";
import { BenchDaemon, DATABASE } from "../bench-daemon.ts";
import type { Figures, Measurement } from "../bench-figures.ts";
import { CPU_TICK_SECONDS, cpuSeconds, memoryMiB, resetPeak } from "../bench-process.ts";
import { ALL_LINES, FLUSH_SECONDS, flushesAt, HOURLY_LINES } from "../fleet/agents.ts";
import { fleetRules } from "../fleet/rules.ts";
import { AlertSink, countSameAlerts, readEvent } from "./alert-sink.ts";
import { peerProcess } from "./peer-process.ts";
import { missingPeer } from "./programs.ts";

const HOSTS = 1_000;
/** In flushes per host. The history fills the windows of an hour. */
const [HISTORY, WARM, MEASURED] = [360, 12, 18];
const FIRST_SECOND = 1_700_000_000;
const QUIET_MS = 500;
const QUIET_BOUND_MS = 600_000;

interface Server {
  readonly url: string;
  readonly pid: number;
}

async function startUpstream(stack: AsyncDisposableStack): Promise<Server> {
  const upstream = peerProcess("upstream", stack);
  const address = `127.0.0.1:${await freePort("127.0.0.1")}`;
  const config = `hostname = "127.0.0.1"
data_dir = "${upstream.path("data")}"
[http]
bind-address = "${address}"
log-enabled = false
[replay]
dir = "${upstream.path("replay")}"
[storage]
boltdb = "${upstream.path("kapacitor.db")}"
[task]
dir = "${upstream.path("tasks")}"
[load]
enabled = false
[logging]
file = "STDERR"
level = "ERROR"
[reporting]
enabled = false
[[influxdb]]
enabled = false
`;
  const url = `http://${address}`;
  await upstream.start({
    args: ["-config", upstream.write("kapacitor.conf", config)],
    isUp: async () => (await fetch(`${url}/kapacitor/v1/ping`)).ok,
  });
  return { url, pid: upstream.pid };
}

async function send({ url }: Server, path: string, body: string): Promise<void> {
  const response = await fetch(url + path, { method: "POST", body });
  const text = await response.text();
  if (!response.ok) throw new Error(`${url}${path}: ${response.status} ${text}`);
}

async function defineRules(server: Server, { url }: AlertSink): Promise<void> {
  const task = { type: "stream", status: "enabled", dbrps: [{ db: DATABASE, rp: "autogen" }] };
  for (const [i, rule] of fleetRules(url).entries()) {
    const script = rule.replace(url, `${url}/${i}`);
    await send(server, "/kapacitor/v1/tasks", JSON.stringify({ ...task, id: `t${i}`, script }));
  }
}

/** Upstream answers a write before it has evaluated it. */
async function untilQuiet({ pid }: Server): Promise<void> {
  const isQuiet = async (): Promise<boolean> => {
    const before = cpuSeconds(pid);
    await Bun.sleep(QUIET_MS);
    return cpuSeconds(pid) - before < 1.5 * CPU_TICK_SECONDS;
  };
  await until("the server has evaluated all points", isQuiet, QUIET_BOUND_MS);
}

async function run(scale: number): Promise<Figures> {
  const hosts = Math.ceil(HOSTS * scale);
  await using stack = new AsyncDisposableStack();
  const [ours, theirs] = [stack.use(await BenchDaemon.start()), await startUpstream(stack)];
  const ourSink = stack.use(new AlertSink(readEvent));
  const theirSink = stack.use(new AlertSink(readEvent));
  await defineRules(ours, ourSink);
  await defineRules(theirs, theirSink);
  const play = async (first: number, count: number): Promise<void> => {
    for (let flush = first; flush < first + count; flush++) {
      const isHistory = flush < HISTORY;
      const second = FIRST_SECOND + flush * FLUSH_SECONDS;
      const flushOf = flushesAt(isHistory ? HOURLY_LINES : ALL_LINES, second);
      const bodies = Array.from({ length: hosts }, (_, host) => flushOf(host));
      for (const server of [ours, theirs])
        for (const body of isHistory ? [bodies.join("")] : bodies)
          await send(server, `/write?db=${DATABASE}&rp=autogen`, body);
    }
    await Promise.all([ours, theirs].map(untilQuiet));
  };
  await play(0, HISTORY + WARM);
  const [ourCpu, theirCpu] = [cpuSeconds(ours.pid), cpuSeconds(theirs.pid)];
  for (const { pid } of [ours, theirs]) resetPeak(pid);
  await play(HISTORY + WARM, MEASURED);
  const points = hosts * MEASURED * ALL_LINES.length;
  const speed = points / ours.cpuSecondsSince(ourCpu);
  const theirSpeed = points / (cpuSeconds(theirs.pid) - theirCpu);
  const [memory, theirMemory] = [memoryMiB(ours.pid, "peak"), memoryMiB(theirs.pid, "peak")];
  return {
    "points/CPU-s": speed,
    "points/CPU-s, peer": theirSpeed,
    "times the peer's speed": speed / theirSpeed,
    "MiB peak": memory,
    "MiB peak, peer": theirMemory,
    "times the peer's memory": memory / theirMemory,
    "equal alerts": countSameAlerts(ourSink.alerts, theirSink.alerts),
  };
}

export const UPSTREAM_BENCH: Measurement = {
  name: "fleet-upstream",
  what: "1,000 Telegraf agents and 36 tasks with full windows, beside InfluxData Kapacitor",
  targets: { "times the peer's speed": 6, "times the peer's memory": 0.25 },
  missing: () => missingPeer("upstream"),
  run,
};
