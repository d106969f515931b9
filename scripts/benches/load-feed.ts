/**
 * Writes a steady load of alerts to a test cluster, and reports lost, duplicate and late
 * notifications.
 *
 * Each alert has its own event ID and is written to all members at once. It counts only if at least
 * one member acknowledged the write. The feed shares cores with the members, so it uses prepared
 * requests and keep-alive connections.
 */

import {
  type ClusterMember,
  expected,
  keyOf,
  point,
  type TestCluster,
} from "../lab/cluster-lab.ts";
import { runWhileServing } from "../lab/lab.ts";
import { HANG_MS } from "../lab/time-limits.ts";
import { ConnectionPool, post } from "./bench-client.ts";

/** Write timeout. Hanging writes would exhaust this process's connections. */
const WRITE_TIMEOUT_MS = 2_000;
const WRITE_PATH = "/kapacitor/v1/write?db=telegraf&rp=autogen";
const ENCODER = new TextEncoder();

export interface FeedOptions {
  readonly alerts: number;
  /** Alerts per second. With `Infinity`, each member gets all alerts in one request. */
  readonly perSecond: number;
  /** Prefix of the event IDs. */
  readonly name: string;
  /** Overrides `WRITE_TIMEOUT_MS`. A write that timed out may still be processed. */
  readonly writeTimeoutMs?: number;
}

export class LoadFeed {
  /** The time at which each event's point was sent, by event key. */
  readonly written = new Map<string, number>();
  /** Keys that at least one member has acknowledged. */
  readonly taken = new Set<string>();
  /** Resolves when all alerts have been sent. Some writes may still await a response. */
  readonly done: Promise<void>;
  readonly #cluster: TestCluster;
  readonly #options: FeedOptions;
  readonly #leftOut = new Set<ClusterMember>();
  readonly #pools = new Map<ClusterMember, ConnectionPool>();
  readonly #writes = new Map<Promise<void>, ClusterMember>();
  readonly #waiting: { readonly alerts: number; readonly resolve: () => void }[] = [];
  #isStopped = false;

  constructor(cluster: TestCluster, options: FeedOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.done = this.#run();
  }

  /** Resolves when the given number of alerts has been written. */
  reached(alerts: number): Promise<void> {
    if (this.written.size >= alerts) return Promise.resolve();
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#waiting.push({ alerts, resolve });
    return promise;
  }

  /** Ends the feed before all alerts are written. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Stops writing to this member. Resolves when its pending writes have finished. */
  async leaveOut(member: ClusterMember): Promise<void> {
    this.#leftOut.add(member);
    const inFlight = [...this.#writes].filter(([, to]) => to === member);
    await Promise.all(inFlight.map(([write]) => write));
  }

  /** Resolves when every write has a response or has timed out. */
  async settled(): Promise<void> {
    await this.done;
    await Promise.all(this.#writes.keys());
    for (const pool of this.#pools.values()) pool.close();
  }

  async #run(): Promise<void> {
    const { alerts, perSecond, name } = this.#options;
    const hosts = Array.from({ length: alerts }, (_, i) => `${name}${i}`);
    if (perSecond === Number.POSITIVE_INFINITY) return this.#send(hosts);
    const start = performance.now();
    for (const [i, host] of hosts.entries()) {
      const wait = start + (i * 1_000) / perSecond - performance.now();
      if (wait > 0) await Bun.sleep(wait);
      if (this.#isStopped) return;
      this.#send([host]);
    }
  }

  #send(hosts: readonly string[]): void {
    const body = ENCODER.encode(hosts.map((host) => point(host, "CRITICAL", 0)).join(""));
    const { bytes } = post(WRITE_PATH, body, hosts.length);
    const keys = hosts.map((host) => expected(host, "CRITICAL", 0));
    const now = performance.now();
    for (const key of keys) this.written.set(key, now);
    for (const member of this.#cluster.members) {
      if (!this.#leftOut.has(member)) this.#write(member, bytes, keys);
    }
    for (const waiting of this.#waiting.splice(0)) {
      if (this.written.size >= waiting.alerts) waiting.resolve();
      else this.#waiting.push(waiting);
    }
  }

  #write(member: ClusterMember, request: Uint8Array, keys: readonly string[]): void {
    // A killed member refuses the connection. A suspended one reads the request when it resumes.
    const write = this.#poolOf(member)
      .send(request)
      .then(
        ({ status }) => {
          if (status === 204) for (const key of keys) this.taken.add(key);
        },
        () => {},
      );
    this.#writes.set(write, member);
    void write.finally(() => this.#writes.delete(write));
  }

  #poolOf(member: ClusterMember): ConnectionPool {
    const known = this.#pools.get(member);
    if (known !== undefined) return known;
    const pool = new ConnectionPool(
      member.process.url,
      this.#options.writeTimeoutMs ?? WRITE_TIMEOUT_MS,
    );
    this.#pools.set(member, pool);
    return pool;
  }
}

export interface Outcome {
  readonly alerts: number;
  /** The total number of duplicate notifications. */
  readonly extra: number;
  readonly lost: number;
  /** The highest number of notifications for one alert. */
  readonly most: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly longestMs: number;
  /** When the alerts that were sent twice arrived, by `performance.now()`. */
  readonly repeats: readonly (readonly number[])[];
}

/** Waits until all alerts have arrived or the timeout expires, then waits for duplicates. */
export async function outcomeOf(
  cluster: TestCluster,
  feed: LoadFeed,
  { boundMs = HANG_MS, quietMs }: { readonly boundMs?: number; readonly quietMs: number },
): Promise<Outcome> {
  await feed.settled();
  const { received } = cluster.webhook;
  const end = performance.now() + boundMs;
  const missing = (): boolean => {
    const arrived = new Set(received.map(keyOf));
    return [...feed.taken].some((key) => !arrived.has(key));
  };
  while (performance.now() < end && missing()) await Bun.sleep(50);
  let count = received.length;
  for (let since = performance.now(); performance.now() - since < quietMs; await Bun.sleep(50)) {
    if (received.length === count) continue;
    [count, since] = [received.length, performance.now()];
  }
  const arrivals = new Map<string, number[]>();
  for (const notification of received) {
    const key = keyOf(notification);
    if (!feed.written.has(key)) continue;
    const times = arrivals.get(key);
    if (times === undefined) arrivals.set(key, [notification.at]);
    else times.push(notification.at);
  }
  const delays = [...arrivals]
    .map(([key, [first = 0]]) => first - (feed.written.get(key) ?? 0))
    .sort((a, b) => a - b);
  const sends = [...arrivals.values()].map((times) => times.length);
  return {
    alerts: feed.written.size,
    extra: sends.reduce((sum, times) => sum + times - 1, 0),
    lost: [...feed.taken].filter((key) => !arrivals.has(key)).length,
    most: Math.max(0, ...sends),
    p50Ms: delays[Math.floor(delays.length / 2)] ?? 0,
    p99Ms: delays[Math.floor(delays.length * 0.99)] ?? 0,
    longestMs: delays.at(-1) ?? 0,
    repeats: [...arrivals.values()].filter((times) => times.length > 1),
  };
}

/** Sends some alerts to warm up the JIT compiler and the connections. */
export async function warmUp(cluster: TestCluster, alerts = 200): Promise<void> {
  const feed = new LoadFeed(cluster, { alerts, perSecond: 200, name: "warm" });
  await outcomeOf(cluster, feed, { quietMs: 300 });
  cluster.webhook.received.length = 0;
}

/**
 * Maximum time from a receiver's response until the other owners know, allowing for a busy machine.
 */
const IN_FLIGHT_MS = 300;

/**
 * True if a duplicate is explained by a member that was killed while the first send was in flight.
 */
export function isExplained(times: readonly number[], killedAt: readonly number[]): boolean {
  const [first = 0] = times;
  return killedAt.some((at) => first > at - IN_FLIGHT_MS && first < at + IN_FLIGHT_MS);
}

/** Adds a member that also runs the task. */
export async function addMember(cluster: TestCluster): Promise<void> {
  const added = await cluster.startMember(cluster.members.length);
  await runWhileServing("kapacitorctl", "member", "list", "-url", added.process.url);
  const words = ["member", "add", "-url", cluster.at(0).process.url, added.process.rpcAddress];
  await runWhileServing("kapacitorctl", ...words);
  await cluster.defineTask("t", [added]);
}

/**
 * Removes the topic's first owner from the cluster, and stops writing to it. As a standalone
 * server, it would otherwise send a duplicate of every alert.
 */
export async function removeFirstOwner(cluster: TestCluster, feed: LoadFeed): Promise<void> {
  const [first, other] = cluster.ranking();
  if (first === undefined || other === undefined) throw new Error("two members at least");
  await feed.leaveOut(first);
  const words = ["member", "remove", "-url", other.process.url, first.id];
  await runWhileServing("kapacitorctl", ...words);
}
