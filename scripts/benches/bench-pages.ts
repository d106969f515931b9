/**
 * Measures the load of open web UIs: records the start page's requests in a real browser, then
 * replays them from 100 clients.
 */

import { browserMissing, openBrowser, openPage } from "../lab/browser.ts";
import { BenchDaemon } from "./bench-daemon.ts";
import type { Figures, Measurement } from "./bench-figures.ts";
import { WRITE_PATH } from "./bench-load.ts";
import { Receiver } from "./bench-receiver.ts";

const BROWSERS = 100;
const ALERTS = 400;
/** Longer than every polling interval of the page, so that the request mix is representative. */
const MEASURE_MS = 60_000;
const POLL_MS_MIN = 2_500;
/** Alert changes during one measurement. Every open page must load each change. */
const CHANGES = 6;

interface Asked {
  /** Time since the page loaded, in ms. */
  readonly at: number;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  /** True for a conditional request. */
  readonly isConditional: boolean;
}

async function browsers(scale: number): Promise<Figures> {
  await using receiver = await Receiver.start();
  await using daemon = await BenchDaemon.start();
  await daemon.define(
    "disks",
    `stream|from().measurement('disk').groupBy('host')|alert().topic('disks')
      .id('{{ index .Tags "host" }}').message('{{ .ID }} has {{ index .Fields "free" }} GB left')
      .crit(lambda: "free" < 5.0).warn(lambda: "free" < 10.0).stateChangesOnly().post('${receiver.url}')`,
  );
  const write = async (host: number, free: number): Promise<void> => {
    const body = `disk,host=db${host}.example.net,service=orders free=${free}`;
    const answer = await fetch(`${daemon.url}${WRITE_PATH}`, { method: "POST", body });
    if (!answer.ok) throw new Error(await answer.text());
  };
  for (let host = 0; host < ALERTS; host++) await write(host, host % 4 === 0 ? 1 : 7);
  await receiver.arrived(ALERTS);

  const pollMs = Math.max(POLL_MS_MIN, MEASURE_MS * scale);
  const asked = await recordRequests(daemon.url, pollMs);
  const clients = Array.from({ length: BROWSERS }, (_, i) =>
    sample(daemon.url, asked, pollMs, (i * pollMs) / BROWSERS),
  );
  // The first responses are not cached, and are excluded from the measurement.
  await Promise.all(clients.map((client) => client(0)));
  const before = daemon.cpuSeconds();
  const start = performance.now();
  const changes = Array.from({ length: CHANGES }, async (_, i) => {
    await Bun.sleep(((i + 0.5) * pollMs) / CHANGES);
    await write(1, i % 2 === 0 ? 1 : 7);
  });
  const answers = await Promise.all([...clients.map((client) => client(pollMs)), ...changes]);
  const seconds = (performance.now() - start) / 1000;
  const requests = answers.reduce<number>((sum, count) => sum + (count ?? 0), 0);
  return {
    "% of a core": (daemon.cpuSecondsSince(before) / seconds) * 100,
    "requests/s": requests / seconds,
  };
}

/** Records the API requests of the page in a real browser. */
async function recordRequests(url: string, pollMs: number): Promise<readonly Asked[]> {
  const browser = await openBrowser();
  try {
    const { page } = await openPage(browser, url);
    await page.goto(url);
    await page.locator(".event").first().waitFor();
    // Waits for the initial requests to finish.
    await page.waitForLoadState("networkidle");
    const start = performance.now();
    const asked: Promise<Asked>[] = [];
    page.on("request", (request) => {
      const at = performance.now() - start;
      const path = request.url().slice(url.length);
      if (!path.startsWith("/kapacitor/")) return;
      asked.push(request.allHeaders().then((all) => questionOf(at, path, all)));
    });
    await Bun.sleep(start + pollMs - performance.now());
    return await Promise.all(asked.splice(0));
  } finally {
    await browser.close();
  }
}

const OF_CONNECTION = new Set(["connection", "host", "if-none-match"]);

function questionOf(at: number, path: string, all: Readonly<Record<string, string>>): Asked {
  const headers = Object.fromEntries(
    Object.entries(all).filter(([name]) => !name.startsWith(":") && !OF_CONNECTION.has(name)),
  );
  return { at, path, headers, isConditional: "if-none-match" in all };
}

/** Replays the recorded requests in a loop from its own offset. Returns the number of requests. */
function sample(
  url: string,
  asked: readonly Asked[],
  pollMs: number,
  shift: number,
): (forMs: number) => Promise<number> {
  const marks = new Map<string, string>();
  const ask = async ({ path, headers, isConditional: isAgain }: Asked): Promise<void> => {
    const mark = isAgain ? marks.get(path) : undefined;
    const own = mark === undefined ? headers : { ...headers, "if-none-match": mark };
    const answer = await fetch(`${url}${path}`, { headers: own, decompress: false });
    await answer.arrayBuffer();
    if (!answer.ok && answer.status !== 304) throw new Error(`${path}: ${answer.status}`);
    const etag = answer.headers.get("etag");
    if (etag !== null) marks.set(path, etag);
  };
  return async (forMs) => {
    if (forMs === 0) {
      for (const one of new Map(asked.map((one) => [one.path, one])).values()) await ask(one);
      return 0;
    }
    const start = performance.now();
    const turns = asked
      .map((one) => ({ ...one, at: (one.at + shift) % pollMs }))
      .sort((a, b) => a.at - b.at);
    for (const one of turns) {
      await Bun.sleep(Math.max(0, start + one.at - performance.now()));
      await ask(one);
    }
    await Bun.sleep(Math.max(0, start + forMs - performance.now()));
    return turns.length;
  };
}

export const PAGE_BENCHES: readonly Measurement[] = [
  {
    name: "browsers",
    what: `${BROWSERS} open start pages with ${ALERTS} alerts, one of which changes every ten seconds`,
    missing: () => browserMissing(),
    targets: { "% of a core": "release" },
    run: browsers,
  },
];
