/**
 * The alert receiver of benchmarks. It runs in its own process, so that its CPU time is separate.
 *
 * As a program (`bench-receiver.ts [ms per response]`), it counts posts and can probe latency: it
 * writes points that cross a threshold, and times their alerts on the same clock. Benchmarks
 * control it through `Receiver`. Alerts with a numeric message are checked for order and
 * duplicates.
 */

import { until } from "../lab/lab.ts";
import { Connection, post } from "./bench-client.ts";
import { quantile } from "./bench-figures.ts";
import { atExit } from "./bench-process.ts";

export interface Report {
  readonly received: number;
  /** The counts of numbered alerts that arrived out of order, and that arrived twice. */
  readonly disordered: number;
  readonly repeated: number;
}

export interface ProbeOrder {
  /** The write endpoint: its base URL, and its path with the query string. */
  readonly base: string;
  readonly path: string;
  readonly perSecond: number;
  readonly seconds: number;
}

/** The latency from sending a point to the arrival of its alert, in ms. */
export interface ProbeReport {
  readonly p50: number;
  readonly p99: number;
  readonly sent: number;
  /** The number of probes whose alert did not arrive within ten seconds. */
  readonly lost: number;
}

/** A task that raises an alert for every probe. */
export function probeTask(receiver: Receiver): string {
  return `stream|from().measurement('probe')|alert().id('probe')
    .message('{{ index .Fields "seq" }}').crit(lambda: "v" > 50.0).post('${receiver.url}')`;
}

export class Receiver implements AsyncDisposable {
  readonly url: string;
  readonly #process: Bun.Subprocess;
  readonly #keep: () => void;

  private constructor(url: string, process: Bun.Subprocess) {
    this.url = url;
    this.#process = process;
    this.#keep = atExit(() => process.kill("SIGKILL"));
  }

  static async start(responseMs = 0): Promise<Receiver> {
    const program = [process.execPath, import.meta.path, String(responseMs)];
    const child = Bun.spawn(program, { stdin: "ignore", stdout: "pipe", stderr: "inherit" });
    const reader = child.stdout.getReader();
    const { value } = await reader.read();
    reader.releaseLock();
    return new Receiver(new TextDecoder().decode(value).trim(), child);
  }

  async report(): Promise<Report> {
    return (await fetch(this.url)).json() as Promise<Report>;
  }

  /** Waits for the given number of alerts. Throws if none arrives for `quietMs`. */
  async arrived(expected: number, quietMs = 30_000): Promise<void> {
    let last = { received: -1, at: performance.now() };
    await until(
      `${expected} alerts arrive`,
      async () => {
        const { received } = await this.report();
        if (received >= expected) return true;
        if (received > last.received) last = { received, at: performance.now() };
        if (performance.now() - last.at > quietMs)
          throw new Error(`${received} of ${expected} alerts arrived, then none for ${quietMs} ms`);
        return false;
      },
      600_000,
    );
  }

  async probe(order: ProbeOrder): Promise<ProbeReport> {
    const body = JSON.stringify(order);
    const answer = await fetch(`${this.url}probe`, { method: "POST", body, timeout: false });
    if (!answer.ok) throw new Error(`probe: ${await answer.text()}`);
    return answer.json() as Promise<ProbeReport>;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#process.kill("SIGKILL");
    await this.#process.exited;
    this.#keep();
  }
}

const PROBE_CONNECTIONS = 16;
const LATE_MS = 10_000;
/**
 * Spreads the probes evenly within their intervals. At fixed intervals they would keep their phase to
 * the background writes, so that either many or none would meet one, by chance of the start.
 */
const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;

/** The send time of each pending probe, by its number. */
const inFlight = new Map<number, number>();
const delays: number[] = [];

async function probe({ base, path, perSecond, seconds }: ProbeOrder): Promise<ProbeReport> {
  const free = await Promise.all(
    Array.from({ length: PROBE_CONNECTIONS }, () => Connection.open(base)),
  );
  const start = performance.now();
  const firstSecond = Math.floor((performance.timeOrigin + start) / 1000) - 100_000;
  let sent = 0;
  let refused: string | undefined;
  const refuse = (why: string): void => {
    refused ??= why;
  };
  for (let seq = 0; seq < Math.ceil(perSecond * seconds); seq++) {
    const slot = seq + ((seq * GOLDEN_RATIO) % 1);
    await Bun.sleep(Math.max(0, start + (slot * 1000) / perSecond - performance.now()));
    // Round-robin keeps all connections warm.
    const connection = free.shift();
    // All connections are busy. Their pending requests already reflect the server's delay.
    if (connection === undefined) continue;
    const line = `probe,src=bench v=100,seq=${seq}i ${firstSecond + seq}000000000\n`;
    const { bytes } = post(path, new TextEncoder().encode(line), 1);
    sent++;
    inFlight.set(seq, performance.now());
    connection.send(bytes).then(
      ({ status }) => {
        if (status !== 204) refuse(`a probe was answered ${status}`);
        free.push(connection);
      },
      (error: Error) => refuse(error.message),
    );
  }
  const late = performance.now() + LATE_MS;
  while (inFlight.size > 0 && performance.now() < late) await Bun.sleep(10);
  for (const connection of free) connection.close();
  // A rejected probe is counted as lost below, although the server never accepted it.
  if (refused !== undefined) console.error(`probe: ${refused}`);
  const sorted = delays.toSorted((a, b) => a - b);
  const report = { p50: quantile(sorted, 0.5), p99: quantile(sorted, 0.99) };
  const lost = inFlight.size;
  delays.length = 0;
  inFlight.clear();
  return { ...report, sent, lost };
}

function serve(responseMs: number): string {
  let seen = new Set<number>();
  let [received, disordered, repeated, highest] = [0, 0, 0, -1];
  const count = (message: string, at: number): void => {
    received++;
    const number = /^\d+$/.test(message) ? Number(message) : -1;
    if (number < 0) return;
    const sentAt = inFlight.get(number);
    if (sentAt !== undefined && inFlight.delete(number)) delays.push(at - sentAt);
    if (seen.has(number)) repeated++;
    else if (number < highest) disordered++;
    seen.add(number);
    highest = Math.max(highest, number);
  };
  const server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    idleTimeout: 0,
    async fetch(request) {
      const at = performance.now();
      if (request.method === "GET") return Response.json({ received, disordered, repeated });
      if (request.url.endsWith("/probe")) {
        [seen, highest] = [new Set<number>(), -1];
        return Response.json(await probe((await request.json()) as ProbeOrder));
      }
      const { message = "" } = (await request.json()) as { message?: string };
      count(message, at);
      if (responseMs > 0) await Bun.sleep(responseMs);
      return new Response(null, { status: 204 });
    },
  });
  return `http://127.0.0.1:${server.port}/`;
}

if (import.meta.main) console.log(serve(Number(process.argv[2] ?? 0)));
