/**
 * Runs the same rule files in Kapacitor and in vmalert, on a mock of Prometheus. vmalert posts its
 * alerts to a mock of Alertmanager, whereas Kapacitor also routes them and stores their history.
 */

import { configuration } from "../alertmanager.ts";
import { BenchDaemon } from "../bench-daemon.ts";
import type { Figures, Measurement } from "../bench-figures.ts";
import { longestPauseMs } from "../longest-pause.ts";
import { prometheusConfig, writeRules } from "../rule-files.ts";
import { startPrometheus } from "../rule-source.ts";
import { AlertSink, countSameAlerts, readGroup } from "./alert-sink.ts";
import { costBeside } from "./peer-cost.ts";
import { startVmalert } from "./peer-process.ts";
import { missingPeer } from "./programs.ts";

const RULES = 5_000;
/** In evaluation intervals. */
const WARM = 3;
const MEMORY_SAMPLES = 60;

interface Workload {
  /** One in so many rules returns series. */
  readonly firingEvery: number;
  /** The evaluation intervals after the warm-up. */
  readonly measured: number;
}

function readPosted(alerts: readonly { readonly labels: Record<string, string> }[]) {
  return readGroup({ alerts: alerts.map(({ labels }) => ({ labels, status: "firing" })) });
}

/** Samples the memory, because resetting the kernel's peak would leave out that of `apply`. */
async function highestMiB(daemon: BenchDaemon, durationMs: number): Promise<number> {
  let highest = 0;
  for (let i = 0; i < MEMORY_SAMPLES; i++) {
    await Bun.sleep(durationMs / MEMORY_SAMPLES);
    highest = Math.max(highest, daemon.memoryMiB());
  }
  return highest;
}

async function run({ firingEvery, measured }: Workload, scale: number): Promise<Figures> {
  const rules = Math.ceil(RULES * scale);
  const seconds = Math.max(2, Math.ceil(60 * Math.min(1, scale)));
  await using stack = new AsyncDisposableStack();
  const ourSource = startPrometheus(stack, firingEvery);
  const theirSource = startPrometheus(stack, firingEvery);
  const ourSink = stack.use(new AlertSink(readGroup));
  const theirSink = stack.use(new AlertSink(readPosted));
  const ours = stack.use(await BenchDaemon.start({ config: prometheusConfig(ourSource) }));
  const directory = writeRules(ours, rules, { interval: `${seconds}s`, hold: `${seconds}s` });
  const route = { group_by: ["alertname"], group_wait: "1s" };
  const routes = configuration({ members: 1, route, webhookUrl: ourSink.url });
  await Bun.write(`${directory}/alertmanager.yml`, routes);
  const applyPauseMs = await longestPauseMs(ours, async () => {
    await ours.command("apply", directory);
  });
  const output = `-notifier.url=${theirSink.url}`;
  const theirs = await startVmalert(stack, directory, theirSource.url, output);
  const halfMs = (measured * seconds * 1_000) / 2;
  let [earlierMiB, laterMiB] = [0, 0];
  let cost: Figures = {};
  const pauseMs = await longestPauseMs(ours, async () => {
    await Bun.sleep(WARM * seconds * 1_000);
    for (const source of [ourSource, theirSource]) source.questions.length = 0;
    cost = await costBeside(ours.pid, theirs.pid, async () => {
      earlierMiB = await highestMiB(ours, halfMs);
      laterMiB = await highestMiB(ours, halfMs);
    });
  });
  return {
    ...cost,
    "MiB peak in the last half": laterMiB,
    "MiB growth in the last half": laterMiB - earlierMiB,
    "ms that a ping waits at most": pauseMs,
    "ms that a ping waits at most in apply": applyPauseMs,
    "times the peer's queries": ourSource.questions.length / theirSource.questions.length,
    "equal alerts": countSameAlerts(ourSink.alerts, theirSink.alerts),
  };
}

export const VMALERT_BENCH: Measurement = {
  name: "rules-vmalert",
  what: "5,000 PromQL rules every minute, of which 100 fire, beside vmalert",
  targets: { "times the peer's CPU": 1, "times the peer's memory": 3.5 },
  missing: () => missingPeer("vmalert"),
  run: (scale) => run({ firingEvery: 50, measured: 3 }, scale),
};

/** They run only with `--only`. */
export const VMALERT_VARIANTS: readonly Measurement[] = [
  {
    ...VMALERT_BENCH,
    name: "rules-vmalert-firing",
    what: "5,000 PromQL rules every minute, of which 1,000 fire, beside vmalert",
    targets: {},
    run: (scale) => run({ firingEvery: 5, measured: 3 }, scale),
  },
  {
    ...VMALERT_BENCH,
    name: "rules-vmalert-long",
    what: "15 minutes of `rules-vmalert`",
    run: (scale) => run({ firingEvery: 50, measured: Math.max(3, 12 * scale) }, scale),
  },
];
