/**
 * Finds out what a page of the daemon's own web UI requests, and how often. The browser runs on a
 * virtual clock behind a proxy that forwards each request once, so a slow daemon changes nothing.
 */

import { openBrowser } from "../../lab/browser.ts";
import type { BenchDaemon } from "../bench-daemon.ts";

/** Every polling interval is a multiple of the step, and shorter than the recording. */
const STEP_MS = 5_000;
const RECORDED_MS = 65_000;
const FRAME_MS = 20;
/** A page has loaded once this many frames have requested nothing. */
const QUIET_FRAMES = 6;

export interface PageRequest {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly text: string;
  /** The daemon's CPU time for the first response. */
  readonly cpuSeconds: number;
  /** Infinite for a request that is not repeated. */
  everyMs: number;
  lastMs: number;
}

async function forward(daemon: BenchDaemon, url: string): Promise<PageRequest> {
  const before = daemon.cpuSeconds();
  const headers = { "cache-control": "max-age=1", "accept-encoding": "gzip" };
  const response = await fetch(url, { headers, timeout: false });
  const [text, etag] = [await response.text(), response.headers.get("etag")];
  if (!response.ok) throw new Error(`${url}: ${response.status} ${text}`);
  return {
    url,
    headers: { ...headers, ...(etag && { "if-none-match": etag }) },
    text,
    cpuSeconds: daemon.cpuSeconds() - before,
    everyMs: Number.POSITIVE_INFINITY,
    lastMs: 0,
  };
}

/** `route` follows the `#` of the page's URL, and `nowMs` is the time in the browser. */
export async function recordPage(
  daemon: BenchDaemon,
  route: string,
  nowMs: number,
): Promise<readonly PageRequest[]> {
  const requests = new Map<string, Promise<PageRequest>>();
  let queue: Promise<unknown> = Promise.resolve();
  let elapsedMs = 0;
  using proxy = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    idleTimeout: 0,
    async fetch({ headers, url }) {
      const { pathname, search } = new URL(url);
      const target = daemon.url + pathname + search;
      if (!pathname.startsWith("/kapacitor/v1/"))
        return fetch(target, { headers, decompress: false });
      // The period of a report moves with the clock.
      const key = target.replace(/\b(from|until)=[^&]*/g, "");
      const first = requests.get(key) ?? queue.then(() => forward(daemon, target));
      if (!requests.has(key)) queue = first;
      requests.set(key, first);
      const request = await first;
      if (elapsedMs > request.lastMs) request.everyMs = elapsedMs - request.lastMs;
      request.lastMs = elapsedMs;
      if (headers.has("if-none-match")) return new Response(null, { status: 304 });
      return new Response(request.text, { headers: { etag: '"1"' } });
    },
  });
  await using browser = await openBrowser();
  const page = await browser.newPage({ timezoneId: "UTC" });
  const pending: Promise<unknown>[] = [];
  page.on("request", (request) => pending.push(request.response().catch(() => {})));
  const settle = async (frames: number): Promise<void> => {
    for (let quiet = 0; quiet < frames; quiet++) {
      await Bun.sleep(FRAME_MS);
      await page.clock.runFor(elapsedMs === 0 ? FRAME_MS : 0);
      if ((await Promise.all(pending.splice(0))).length > 0) quiet = -1;
    }
  };
  await page.clock.install({ time: nowMs - RECORDED_MS });
  await page.clock.pauseAt(nowMs);
  await page.goto(`${proxy.url}#${route}`);
  await settle(QUIET_FRAMES);
  for (elapsedMs = STEP_MS; elapsedMs <= RECORDED_MS; elapsedMs += STEP_MS) {
    await page.clock.fastForward(STEP_MS);
    await settle(2);
  }
  return await Promise.all(requests.values());
}

export const isPolled = ({ everyMs }: PageRequest): boolean => Number.isFinite(everyMs);

export async function replay(
  { headers, url }: PageRequest,
  more: Record<string, string> = {},
): Promise<void> {
  const response = await fetch(url, {
    headers: { ...headers, ...more },
    decompress: false,
    timeout: false,
  });
  await response.arrayBuffer();
  if (!response.ok && response.status !== 304) throw new Error(`${url}: ${response.status}`);
}
