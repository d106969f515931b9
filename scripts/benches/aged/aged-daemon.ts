/** A daemon on a copy of the data that `test/sim/year/` generates. The data is kept in `.cache/`. */

import { renameSync, rmSync, statSync } from "node:fs";
import type { EventList } from "#api/topics.ts";
import { DAY_MS, HOUR_MS } from "#lib/time-units.ts";
import { until } from "../../lab/lab.ts";
import { BenchDaemon } from "../bench-daemon.ts";

/** The history of older data has begun to expire. */
const REUSED_MS = 7 * DAY_MS;
const BOUND_MS = 300_000;
/** This many writes turn on the JIT, as on any server that has agents. */
const WARMING_WRITES = 100;
const QUIET = { ms: 500, cpuSeconds: 0.025 };

export interface AgedDaemon extends AsyncDisposable {
  readonly daemon: BenchDaemon;
  /** Noon of the last generated day. */
  readonly lastNoonMs: number;
  /** Fills the disks of new hosts, waits for the notification, and returns the incident's page. */
  raiseIncident(size: number, receiver: "rota" | "chat"): Promise<string>;
}

async function generate(days: number): Promise<{ data: string; generatedMs: number }> {
  const data = `.cache/year-${days}`;
  const generatedMs = statSync(`${data}/kapacitor.db`, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  if (Date.now() - generatedMs < REUSED_MS) return { data, generatedMs };
  console.error(`generating ${data}`);
  const draft = `${data}.${process.pid}`;
  const command = [process.execPath, "test/sim/year/run.ts", draft, `--days=${days}`, "--no-start"];
  if ((await Bun.spawn(command, { stdout: "ignore" }).exited) !== 0)
    throw new Error(`cannot generate ${data}`);
  rmSync(data, { recursive: true, force: true });
  renameSync(draft, data);
  return generate(days);
}

function untilQuiet(daemon: BenchDaemon): Promise<void> {
  const isQuiet = async (): Promise<boolean> => {
    const before = daemon.cpuSeconds();
    await Bun.sleep(QUIET.ms);
    return daemon.cpuSecondsSince(before) < QUIET.cpuSeconds;
  };
  return until("the daemon is idle", isQuiet, BOUND_MS);
}

const idOf = (host: number): string => `disk:host=storm${host},path=/data`;

async function isSent(daemon: BenchDaemon, host: number): Promise<boolean> {
  await Bun.sleep(QUIET.ms);
  const { events } = (await daemon.request(
    `/alerts/events?notifications=true&id=${idOf(host)}`,
  )) as EventList;
  return events[0]?.notifications?.recipients.some(({ state }) => state === "sent") === true;
}

export async function startAged(days: number): Promise<AgedDaemon> {
  const { data, generatedMs } = await generate(days);
  await using stack = new AsyncDisposableStack();
  const ntfy = stack.use(
    Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: () => Response.json({}) }),
  );
  const config = `[ntfy]\nenabled = true\nurl = "${ntfy.url}"`;
  // This gives the release that is compared the same behaviour.
  const daemon = stack.use(
    await BenchDaemon.start({ data, config, environment: ["KAPACITOR_DEFAULTS=1.7"] }),
  );
  const setDisks = async (length: number, percent: number): Promise<void> => {
    const lineOf = (_: unknown, i: number) =>
      `disk,host=storm${i},mode=rw,path=/data used_percent=${percent}`;
    const body = Array.from({ length }, lineOf).join("\n");
    const response = await fetch(`${daemon.url}/write?db=telegraf&rp=autogen`, {
      method: "POST",
      body,
    });
    if (!response.ok) throw new Error(await response.text());
  };
  for (let i = 0; i < WARMING_WRITES; i++) await setDisks(1, 40);
  // The first request loads the API.
  await daemon.request("/alerts/topics");
  await untilQuiet(daemon);
  const owned = stack.move();
  return {
    daemon,
    lastNoonMs: generatedMs - (generatedMs % DAY_MS) - 12 * HOUR_MS,
    async raiseIncident(size, receiver) {
      await setDisks(size, receiver === "rota" ? 97 : 88);
      for (const host of [0, size - 1])
        await until("the alerts are sent", () => isSent(daemon, host), BOUND_MS);
      await untilQuiet(daemon);
      return `incident?${new URLSearchParams({ topic: "task.disk", id: idOf(0) })}`;
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}
