/** The benchmarks of `./scripts/bench capacity`: the same load on clusters of different sizes. */

import { kafkaMissing, startKafka } from "../../lab/kafka-mock.ts";
import { until } from "../../lab/lab.ts";
import { PrometheusMock } from "../../lab/prometheus-mock.ts";
import { DATABASE } from "../bench-daemon.ts";
import type { Figures, Measurement } from "../bench-figures.ts";
import { Receiver } from "../bench-receiver.ts";
import { FLEET_CLUSTER_BENCHES } from "../fleet/bench-fleet-clusters.ts";
import { prometheusConfig, writeRules } from "../rule-files.ts";
import { BenchCluster, REDUNDANCY, SETTLE_BOUND_MS, sum } from "./bench-cluster.ts";

const SIZES = [1, 3, 6, 12];
const RULES = 10_000;
/** All members share this machine, and would starve each other if they got all rules at once. */
const RULES_PER_APPLY = 2_500;
const RULE_INTERVAL_SECONDS = 60;
const HOSTS = 5_000;
const POINTS_PER_SECOND = 5;
/** In each burst, every tenth host fires in every task. */
const FIRING_EVERY = 10;
const TASKS = 10;
const PARTITIONS = 48;
const WINDOW_SECONDS = 10;
const WINDOWS_PER_PERIOD = 3;
/** Keeps the periods of a trial run long enough for a busy machine. */
const PERIOD_SECONDS_MIN = 3;
const IDLE_MS = 10_000;

const sleepUntil = (ms: number): Promise<void> => Bun.sleep(Math.max(0, ms - Date.now()));

function postTo(cluster: BenchCluster, topic: string, { url }: Receiver): Promise<unknown> {
  const handler = { id: "hook", kind: "post", options: { url } };
  return cluster.first.request(`/alerts/topics/${topic}/handlers`, handler);
}

/** Every rule is evaluated once per period, and fires for one more series in each burst. */
async function measureRules(size: number, scale: number): Promise<Figures> {
  const rules = Math.ceil(RULES * scale);
  // Down to a quarter of the rules, a smaller scale lowers the load instead of shortening the run.
  const seconds = Math.ceil(RULE_INTERVAL_SECONDS * Math.min(1, 4 * scale));
  const periodMs = 1_000 * Math.max(PERIOD_SECONDS_MIN, seconds);
  await using stack = new AsyncDisposableStack();
  const receiver = stack.use(await Receiver.start());
  const prometheus = stack.adopt(new PrometheusMock(), (mock) => mock.close());
  const burstsMs: number[] = [];
  let evaluated = 0;
  prometheus.answer = ({ params }) => {
    if (params.get("query")?.startsWith("rate(") !== true) return undefined;
    evaluated++;
    const time = Number(params.get("time"));
    const result = burstsMs
      .filter((ms) => time * 1_000 >= ms)
      .map((_, i) => ({ metric: { instance: `host-${i}:9100` }, value: [time, "1"] }));
    return Response.json({ status: "success", data: { resultType: "vector", result } });
  };
  const cluster = stack.use(await BenchCluster.start(size, prometheusConfig(prometheus)));
  const idle = await cluster.measureIdle(IDLE_MS * scale);
  await postTo(cluster, "prometheus", receiver);
  for (let first = 0; first < rules; first += RULES_PER_APPLY) {
    const options = { first, interval: `${periodMs}ms`, hold: "0s" };
    const count = Math.min(RULES_PER_APPLY, rules - first);
    await cluster.first.command("apply", writeRules(cluster.first, count, options));
  }
  // Rules run at multiples of their interval, so a period ends just before the next evaluation.
  const leadMs = periodMs / 30;
  const queries = rules * Math.min(size, REDUNDANCY);
  const period = async (): Promise<boolean> => {
    [prometheus.questions.length, evaluated] = [0, 0];
    await sleepUntil((Math.floor((Date.now() + 2 * leadMs) / periodMs) + 1) * periodMs - leadMs);
    return evaluated === queries;
  };
  const fire = (): void => {
    burstsMs.push(Date.now());
  };
  const load = { periodMs, alerts: rules, period, fire };
  return { ...idle, ...(await cluster.measure(load, receiver)) };
}

/** Ten tasks with windows, each with its own topic. A record has one point, as Telegraf sends it. */
async function measureKafka(size: number, scale: number): Promise<Figures> {
  const hosts = FIRING_EVERY * Math.ceil((HOSTS * scale) / FIRING_EVERY);
  const windowSeconds = Math.ceil(WINDOW_SECONDS * scale);
  const seconds = WINDOWS_PER_PERIOD * windowSeconds;
  await using stack = new AsyncDisposableStack();
  const receiver = stack.use(await Receiver.start());
  const kafka = stack.adopt(await startKafka({ bench: PARTITIONS }), (mock) => mock.close());
  const config = `[[kafka-input]]
  enabled = true
  brokers = ["${kafka.address}"]
  topics = ["bench"]
  partitioned-by = ["host"]
  database = "${DATABASE}"
  retention-policy = "autogen"
  begin = "oldest"`;
  const cluster = stack.use(await BenchCluster.start(size, config));
  const idle = await cluster.measureIdle(IDLE_MS * scale);
  const window = `window().period(${windowSeconds}s).every(${windowSeconds}s).align()`;
  for (let i = 0; i < TASKS; i++) {
    await postTo(cluster, `topic${i}`, receiver);
    await cluster.first.define(
      `task${i}`,
      `stream|from().measurement('cpu').groupBy('host')|${window}|mean('usage_user')
        |alert().crit(lambda: "mean" > ${50 + i}.0).stateChangesOnly().topic('topic${i}')`,
    );
  }
  const areShared = async (): Promise<boolean> =>
    (await cluster.statistic("kafka-input", "partitions")).every(
      (own) => own * size === PARTITIONS,
    );
  await until("the members share the partitions", areShared, SETTLE_BOUND_MS);
  let [second, bursts, sent] = [Math.floor(Date.now() / 1_000), 0, 0];
  const length = hosts * POINTS_PER_SECOND;
  const record = (_: unknown, i: number): string => {
    const [host, part] = [i % hosts, Math.floor(i / hosts)];
    const user = (host % FIRING_EVERY < bursts ? 95 : 10) + ((host + second) % 97) / 97;
    const fields = `usage_idle=${99 - user},usage_iowait=0.25,usage_system=0.75,usage_user=${user}`;
    return `host-${host}|cpu,cpu=cpu-total,host=host-${host} ${fields} ${second}${part}00000000`;
  };
  const period = async (): Promise<boolean> => {
    const startMs = Date.now();
    for (let i = 1; i <= seconds; i++, second++, sent += length) {
      await kafka.produce("bench", Array.from({ length }, record));
      await sleepUntil(startMs + 1_000 * i);
    }
    const isRead = async () => sum(await cluster.statistic("kafka-input", "points_tx")) >= sent;
    await until("all points are read", isRead, SETTLE_BOUND_MS);
    return true;
  };
  const fire = (): void => {
    bursts++;
  };
  const load = { periodMs: 1_000 * seconds, alerts: (TASKS * hosts) / FIRING_EVERY, period, fire };
  return { ...idle, ...(await cluster.measure(load, receiver)) };
}

export const CAPACITY_BENCHES: readonly Measurement[] = [
  ...SIZES.map((size) => ({
    name: `cluster-rules-${size}`,
    what: `10,000 Prometheus rules every minute, and then two bursts of 10,000 alerts, on a cluster of ${size}`,
    targets: { "alerts twice": 0 },
    run: (scale: number) => measureRules(size, scale),
  })),
  ...SIZES.map((size) => ({
    name: `cluster-kafka-${size}`,
    what: `25,000 points/s from Kafka in ten tasks, and then two bursts of 5,000 alerts, on a cluster of ${size}`,
    targets: { "alerts twice": 0 },
    missing: kafkaMissing,
    run: (scale: number) => measureKafka(size, scale),
  })),
  ...FLEET_CLUSTER_BENCHES,
];
