/** What it costs to apply Prometheus rules, and to start a server that has them. */

import { BenchDaemon } from "../bench-daemon.ts";
import type { Figures, Measurement } from "../bench-figures.ts";
import { prometheusConfig, writeRules } from "../rule-files.ts";
import { startPrometheus } from "../rule-source.ts";

/** A start is over after a second in which the daemon has used less CPU time. */
const IDLE_CPU_SECONDS = 0.15;

async function startDaemon(stack: AsyncDisposableStack): Promise<BenchDaemon> {
  return stack.use(await BenchDaemon.start({ config: prometheusConfig(startPrometheus(stack)) }));
}

async function apply(scale: number): Promise<Figures> {
  await using stack = new AsyncDisposableStack();
  const daemon = await startDaemon(stack);
  const directory = writeRules(daemon, Math.ceil(1_000 * scale));
  const before = daemon.cpuSeconds();
  const ofCommand = await daemon.command("apply", directory);
  return {
    "CPU-s": ofCommand + daemon.cpuSecondsSince(before),
    "MiB peak": daemon.memoryMiB("peak"),
  };
}

async function start(scale: number): Promise<Figures> {
  const rules = Math.ceil(5_000 * scale);
  await using stack = new AsyncDisposableStack();
  const daemon = await startDaemon(stack);
  await daemon.command("apply", writeRules(daemon, rules));
  await daemon.stop("SIGTERM");
  await daemon.restart();
  let before: number;
  do {
    before = daemon.cpuSeconds();
    await Bun.sleep(1_000);
  } while (daemon.cpuSecondsSince(before) >= IDLE_CPU_SECONDS);
  const figures = { "CPU-s": daemon.cpuSeconds(), "MiB peak": daemon.memoryMiB("peak") };
  const { tasks } = (await daemon.request("/tasks?fields=executing&limit=-1")) as {
    readonly tasks: readonly { readonly executing: boolean }[];
  };
  const running = tasks.filter(({ executing }) => executing).length;
  if (running !== rules) throw new Error(`only ${running} of ${rules} rules run`);
  return figures;
}

export const RULE_BENCHES: readonly Measurement[] = [
  {
    name: "rules-apply",
    what: "the command and the server in an `apply` of 1,000 Prometheus rules",
    targets: { "CPU-s": "release" },
    run: apply,
  },
  {
    name: "rules-start",
    what: "a restart with 5,000 Prometheus rules, until the server is idle",
    targets: { "CPU-s": "release" },
    run: start,
  },
];
