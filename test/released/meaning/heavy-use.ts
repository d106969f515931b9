/** Large but legitimate scripts, the usual ways to write, and restarts between points. */

import { Connection, post } from "#scripts/benches/bench-client.ts";
import type { Scenario, Session } from "./session.ts";

const START = 1_700_000_000;
const WRITE_PATH = "/kapacitor/v1/write?db=telegraf&rp=autogen&precision=s";
const IS_ERROR = `where(lambda: "message" =~ /(?i)(error|exception).{0,100}(timeout|refused)/)`;

const range = (count: number) => Array.from({ length: count }, (_, i) => i);
const values = ({ series }) => series[0].values.map(([, value]) => value);

/** The task reads the measurement of its name. */
async function task(s: Session, name: string, nodes: string): Promise<void> {
  const from = `dbrp "telegraf"."autogen"\nstream|from().measurement('${name}')`;
  await s.file(`${name}.tick`, `${from}|${nodes}`);
  await s.run(`define ${name} -tick ${name}.tick`);
  await s.run(`enable ${name}`);
}

const batchesOf = (count: number) => `window().periodCount(${count}).everyCount(${count})`;

async function largeScripts(s: Session): Promise<void> {
  await s.start();
  const evaluate = async (name: string, nodes: string, fields: readonly string[]) => {
    await task(s, name, `${nodes}|httpPost('${s.receiver}/${name}')`);
    await s.write(fields.map((one, i) => `${name} ${one} ${START + i}`).join("\n"));
    await s.received(name, values);
  };
  const logs = (count: number, text: string) =>
    range(count).map((i) => `message="${text} ${i % 10 ? "served" : "ERROR connection refused"}"`);
  const trace = "at com.example.shop.Orders.place(Orders.java:42) ".repeat(200);
  await evaluate(
    "storm",
    `${batchesOf(12_000)}|${IS_ERROR}|count('message')`,
    logs(12_000, "GET /api/v1/items".padEnd(220, "-")),
  );
  await evaluate("traces", `${IS_ERROR}|${batchesOf(100)}|count('message')`, logs(1_000, trace));
  await evaluate(
    "forecast",
    `${batchesOf(336)}|holtWinters('v', 3, 168, 1s)`,
    range(336).map((i) => `v=${100 + (i % 24) + ((i * 7919) % 13)}`),
  );
}

async function writers(s: Session): Promise<void> {
  const { url } = await s.start();
  for (const [name, poolSize] of Object.entries({ keepalive: 1, pooled: 50, reconnecting: 0 })) {
    // The differences show that every point arrives once, and in order.
    await task(
      s,
      name,
      `difference('v')|${batchesOf(199)}|sum('difference')|httpPost('${s.receiver}/${name}')`,
    );
    const pool = await Promise.all(range(poolSize).map(() => Connection.open(url)));
    const statuses = new Set<number>();
    for (const i of range(200)) {
      const connection = pool[i % poolSize] ?? (await Connection.open(url));
      const line = new TextEncoder().encode(`${name} v=${i * i} ${START + i}`);
      statuses.add((await connection.send(post(WRITE_PATH, line, 1).bytes)).status);
      if (poolSize === 0) connection.close();
    }
    for (const connection of pool) connection.close();
    s.observer.result(`statuses ${name}`, [...statuses]);
    await s.received(name, values);
  }
}

async function restart(s: Session): Promise<void> {
  const member = await s.start();
  const alert = `alert().crit(lambda: "state_count" >= 2).stateChangesOnly().post('${s.receiver}')`;
  await task(s, "job", `stateCount(lambda: isPresent("error"))|${alert}`);
  const write = (hour: number, fields: string) => s.write(`job ${fields} ${START + 3600 * hour}`);
  await write(0, 'error="disk full"');
  await write(1, 'error="disk full"');
  await s.received("two failed runs", ({ level }) => level);
  await member.kill();
  await member.start();
  await write(2, "seconds=40");
  await s.received("a good run after a restart", ({ level }) => level);
}

export const HEAVY_USE: Readonly<Record<string, Scenario>> = {
  "large scripts": largeScripts,
  writers,
  restart,
};
