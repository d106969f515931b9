/**
 * Runs the same rule files in Kapacitor and in vmalert, on a mock of Prometheus. vmalert posts its
 * alerts to a mock of Alertmanager, whereas Kapacitor also routes them and stores their history.
 */

import { freePort } from "../../lab/lab.ts";
import { PrometheusMock } from "../../lab/prometheus-mock.ts";
import { configuration } from "../alertmanager.ts";
import { BenchDaemon } from "../bench-daemon.ts";
import type { Figures, Measurement } from "../bench-figures.ts";
import { prometheusConfig, writeRules } from "../rule-files.ts";
import { AlertSink, countSameAlerts, readGroup } from "./alert-sink.ts";
import { costBeside } from "./peer-cost.ts";
import { peerProcess } from "./peer-process.ts";
import { missingPeer } from "./programs.ts";

const RULES = 5_000;
const FIRING_EVERY = 50;
const FIRING_SERIES = 3;
/** In evaluation intervals. */
const [WARM, MEASURED] = [3, 3];
const RULE = /^rate\(errors_total\{job="job(\d+)"\}\[5m\]\) > \d+$/;
const PROBE = /"kapacitor_probe", "(\d+)"/g;

/** Every selector has series, and one rule in `FIRING_EVERY` fires. */
function seriesFor(query: string): readonly object[] {
  const rule = RULE.exec(query)?.[1];
  if (rule === undefined)
    return [...query.matchAll(PROBE)].map(([, i]) => ({ kapacitor_probe: i }));
  const length = Number(rule) % FIRING_EVERY === 0 ? FIRING_SERIES : 0;
  return Array.from({ length }, (_, i) => ({ job: `job${rule}`, instance: `host-${i}:9100` }));
}

function startPrometheus(stack: AsyncDisposableStack): PrometheusMock {
  const prometheus = stack.adopt(new PrometheusMock(), (mock) => mock.close());
  prometheus.answer = ({ path, params }) => {
    if (!path.endsWith("/query")) return undefined;
    const time = params.get("time") ?? "";
    const value = [Number(time) || Date.parse(time) / 1_000, "1"];
    const result = seriesFor(params.get("query") ?? "").map((metric) => ({ metric, value }));
    return Response.json({ status: "success", data: { resultType: "vector", result } });
  };
  return prometheus;
}

function readPosted(alerts: readonly { readonly labels: Record<string, string> }[]) {
  return readGroup({ alerts: alerts.map(({ labels }) => ({ labels, status: "firing" })) });
}

async function run(scale: number): Promise<Figures> {
  const rules = Math.ceil(RULES * scale);
  const seconds = Math.max(2, Math.ceil(60 * Math.min(1, scale)));
  await using stack = new AsyncDisposableStack();
  const [ourSource, theirSource] = [startPrometheus(stack), startPrometheus(stack)];
  const ourSink = stack.use(new AlertSink(readGroup));
  const theirSink = stack.use(new AlertSink(readPosted));
  const ours = stack.use(await BenchDaemon.start({ config: prometheusConfig(ourSource) }));
  const directory = writeRules(ours, rules, { interval: `${seconds}s`, hold: `${seconds}s` });
  const route = { group_by: ["alertname"], group_wait: "1s" };
  const routes = configuration({ members: 1, route, webhookUrl: ourSink.url });
  await Bun.write(`${directory}/alertmanager.yml`, routes);
  await ours.command("apply", directory);
  const theirs = peerProcess("vmalert", stack);
  const address = `127.0.0.1:${await freePort("127.0.0.1")}`;
  await theirs.start({
    args: [
      `-rule=${directory}/rules/*.yml`,
      `-datasource.url=${theirSource.url}`,
      `-notifier.url=${theirSink.url}`,
      `-httpListenAddr=${address}`,
      "-loggerLevel=ERROR",
    ],
    isUp: async () => (await fetch(`http://${address}/health`)).ok,
  });
  await Bun.sleep(WARM * seconds * 1_000);
  for (const source of [ourSource, theirSource]) source.questions.length = 0;
  const cost = await costBeside(ours.pid, theirs.pid, () => Bun.sleep(MEASURED * seconds * 1_000));
  return {
    ...cost,
    "times the peer's queries": ourSource.questions.length / theirSource.questions.length,
    "equal alerts": countSameAlerts(ourSink.alerts, theirSink.alerts),
  };
}

export const VMALERT_BENCH: Measurement = {
  name: "rules-vmalert",
  what: "5,000 PromQL rules every minute, of which 100 fire, beside vmalert",
  targets: { "times the peer's CPU": 1, "times the peer's memory": 2 },
  missing: () => missingPeer("vmalert"),
  run,
};
