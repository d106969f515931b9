/** Backtests of the compiled binary: a process of their own, which ends when nobody waits for it. */

import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { type LoneDaemon, startLone } from "#scripts/lab/lone-daemon.ts";
import { until } from "#test/support/until.ts";

const directory = mkdtempSync(join(tmpdir(), "kapacitor-backtest-"));
const SCRIPT = `stream|from().measurement('cpu')|alert().crit(lambda: "v" > 90.0).stateChangesOnly().topic('cpu')`;
/** Enough work to be interrupted. */
const POINTS = 300_000;

let daemon: LoneDaemon;

beforeAll(async () => {
  mkdirSync(join(directory, "replay"), { recursive: true });
  const lines = Array.from(
    { length: POINTS },
    (_, i) => `db\nrp\ncpu v=${i % 100} ${i}000000000\n`,
  );
  writeFileSync(join(directory, "replay/long.srpl"), gzipSync(lines.join(""), { level: 1 }));
  writeFileSync(join(directory, "replay/short.srpl"), gzipSync(lines.slice(0, 1000).join("")));
  daemon = await startLone({ directory });
});
afterAll(async () => {
  await daemon?.close();
  rmSync(directory, { recursive: true, force: true });
});

const ask = (recording: string, signal?: AbortSignal): Promise<Response> =>
  fetch(`${daemon.url}/kapacitor/v1/backtests`, {
    method: "POST",
    body: JSON.stringify({ script: SCRIPT, recording }),
    ...(signal === undefined ? {} : { signal }),
  });

/** Processes that run a backtest for this daemon. */
function processes(): readonly string[] {
  const read = (pid: string, file: string): string => {
    try {
      return readFileSync(`/proc/${pid}/${file}`, "utf8");
    } catch {
      return "";
    }
  };
  return readdirSync("/proc").filter((pid) => {
    if (!read(pid, "cmdline").includes("__backtest")) return false;
    const parent = /^PPid:\t(\d+)$/m.exec(read(pid, "status"))?.[1] ?? "";
    return read(parent, "cmdline").includes(directory);
  });
}

test("a backtest reports each alert, and raises none", async () => {
  const answer = await ask("short");
  expect(answer.status).toBe(200);
  const { alerts } = (await answer.json()) as { alerts: { counts: unknown }[] };
  expect(alerts[0]?.counts).toEqual({ CRITICAL: 10, OK: 9 });
  const topics = await fetch(`${daemon.url}/kapacitor/v1/alerts/topics`);
  expect(((await topics.json()) as { topics: unknown }).topics).toEqual([]);
});

test("its process ends when the one who asked is gone, and makes room for the next", async () => {
  const gone = new AbortController();
  const asked = Promise.allSettled([ask("long", gone.signal), ask("long", gone.signal)]);
  await until("both run", () => processes().length === 2);
  const next = ask("short");
  gone.abort();
  expect((await next).status).toBe(200);
  for (const one of await asked) expect(one.status).toBe("rejected");
  await until("their processes are gone", () => processes().length === 0);
  expect((await ask("short")).status).toBe(200);
  expect(readdirSync(join(directory, "replay")).sort()).toEqual(["long.srpl", "short.srpl"]);
});
