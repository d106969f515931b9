/** A client that sends each write after the response to the last, in the usual ways to connect. */

import { Connection, post } from "./bench-client.ts";
import { BenchDaemon } from "./bench-daemon.ts";
import { type Figures, type Measurement, quantile } from "./bench-figures.ts";
import { WRITE_PATH } from "./bench-load.ts";

/** Enough for the system to reuse the ports of closed connections. */
const WRITES = 20_000;
/** Enough for each connection of the pool to pause like an agent. */
const POOL_SIZE = 1_000;
const REQUEST = post(WRITE_PATH, new TextEncoder().encode("m v=1"), 1).bytes;

/** With a `poolSize` of 0, each write has a new connection. */
async function writeInTurn(poolSize: number, scale: number): Promise<Figures> {
  await using daemon = await BenchDaemon.start();
  await daemon.define("last", "stream|from().measurement('m')|httpOut('last')");
  const pool: Connection[] = [];
  while (pool.length < poolSize * Math.min(1, scale)) pool.push(await Connection.open(daemon.url));
  const times: number[] = [];
  for (let i = 0; i < WRITES * scale; i++) {
    const sentMs = performance.now();
    const connection = pool[i % pool.length] ?? (await Connection.open(daemon.url));
    const { status } = await connection.send(REQUEST);
    if (status !== 204) throw new Error(`the server answered ${status}`);
    if (poolSize === 0) connection.close();
    times.push(performance.now() - sentMs);
    // A pause makes every connection of the pool old, however fast the machine is.
    if (i === pool.length) await Bun.sleep(600);
  }
  for (const connection of pool) connection.close();
  times.sort((a, b) => a - b);
  return { "write p50 ms": quantile(times, 0.5), "write p99 ms": quantile(times, 0.99) };
}

const WRITERS = [
  ["keep-alive", "one connection", 1],
  ["pooled", "a pool of connections in turn", POOL_SIZE],
  ["reconnecting", "a new connection each", 0],
] as const;

export const WRITER_BENCHES: readonly Measurement[] = WRITERS.map(([name, what, poolSize]) => ({
  name: `writer-${name}`,
  what: `sequential writes of one line, on ${what}`,
  targets: { "write p50 ms": 1, "write p99 ms": 10 },
  run: (scale) => writeInTurn(poolSize, scale),
}));
