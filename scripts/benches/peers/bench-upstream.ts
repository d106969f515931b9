/** Sends the same Telegraf fleet to Kapacitor and to InfluxData Kapacitor in turn, at full speed. */

import { BenchDaemon, DATABASE } from "../bench-daemon.ts";
import type { Figures, Measurement } from "../bench-figures.ts";
import { cpuSeconds, memoryMiB, resetPeak } from "../bench-process.ts";
import { ALL_LINES, FLUSH_SECONDS, flushesAt, HOURLY_LINES } from "../fleet/agents.ts";
import { AlertSink, countSameAlerts, readEvent } from "./alert-sink.ts";
import { defineRules, send, startUpstream, untilQuiet } from "./fleet-servers.ts";
import { missingPeer } from "./programs.ts";

const HOSTS = 1_000;
/** In flushes per host. The history fills the windows of an hour. */
const [HISTORY, WARM, MEASURED] = [360, 12, 18];
const FIRST_SECOND = 1_700_000_000;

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
