/** Backtests against a real InfluxDB, which show an estimate first and then the exact count. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Browser } from "playwright-core";
import { browserMissing, openBrowser, openPage } from "#scripts/lab/browser.ts";
import { type Influxd, influxdMissing, startInfluxd } from "#scripts/lab/influxd.ts";
import { type LoneDaemon, startLone } from "#scripts/lab/lone-daemon.ts";

const missing = influxdMissing() ?? browserMissing();
const directory = mkdtempSync(join(tmpdir(), "kapacitor-quick-"));
const MINUTE = 60_000;
const HOSTS = 10;

const SCRIPT = `dbrp "telegraf"."autogen"
var crit = 90.0
stream
    |from()
        .measurement('cpu')
        .groupBy('host')
    |alert()
        .crit(lambda: "usage" > crit)
        .stateChangesOnly()
        .topic('cpu')
`;

let influx: Influxd;
let daemon: LoneDaemon;
let browser: Browser;

/** Writes one point per minute for a day. Each host is busy twice, for an hour each time. */
async function fill(): Promise<void> {
  const now = Math.floor(Date.now() / MINUTE) * MINUTE;
  for (let host = 0; host < HOSTS; host++) {
    const lines = Array.from({ length: 1430 }, (_, minute) => {
      const usage = Math.floor(minute / 60) % 12 === host ? 97 : 40;
      const at = now - (1435 - minute) * MINUTE;
      return `cpu,host=web${host} usage=${usage},state="up" ${at}000000`;
    });
    await influx.write("telegraf", lines.join("\n"));
  }
  const short = Array.from({ length: 1430 }, (_, minute) => {
    const at = now - (1435 - minute) * MINUTE;
    return `disk,host=web0 usage=${minute % 10 === 5 ? 97 : 40} ${at}000000`;
  });
  await influx.write("telegraf", short.join("\n"));
}

async function tried(more: object): Promise<Response> {
  const stop = new Date();
  const start = new Date(stop.getTime() - 24 * 60 * MINUTE);
  const body = { script: SCRIPT, start: start.toISOString(), stop: stop.toISOString(), ...more };
  const init = { method: "POST", body: JSON.stringify(body) };
  return fetch(`${daemon.url}/kapacitor/v1/backtests`, init);
}

describe.skipIf(missing !== undefined)(`a backtest estimate ${missing ?? ""}`, () => {
  beforeAll(async () => {
    influx = await startInfluxd();
    await influx.query("CREATE DATABASE telegraf");
    await fill();
    const sections = `[[influxdb]]
  enabled = true
  default = true
  name = "default"
  urls = ["${influx.url}"]
  disable-subscriptions = true
`;
    [daemon, browser] = await Promise.all([startLone({ directory, sections }), openBrowser()]);
  });
  afterAll(async () => {
    await Promise.all([browser?.close(), daemon?.close()]);
    await influx?.close();
    rmSync(directory, { recursive: true, force: true });
  });

  test("finds the same alerts as the exact count from a fraction of the values", async () => {
    const [quick, exact] = await Promise.all(
      [{ quick: true }, {}].map(async (more) => {
        const { alerts } = (await (await tried(more)).json()) as {
          readonly alerts: readonly {
            readonly counts: Readonly<Record<string, number>>;
            readonly series: readonly { readonly values: readonly number[] }[];
          }[];
        };
        const [{ counts = {}, series = [] } = {}] = alerts;
        return {
          critical: counts["CRITICAL"],
          values: series.flatMap(({ values }) => values).length,
        };
      }),
    );
    expect(exact?.critical).toBe(2 * HOSTS);
    expect(quick?.critical).toBe(2 * HOSTS);
    expect(quick?.values).toBeLessThan((exact?.values ?? 0) / 5);
  });

  test("is unavailable for string fields, but the exact count works", async () => {
    const script = SCRIPT.replace('"usage" > crit', `"state" == 'down' AND "usage" > crit`);
    expect((await tried({ script, quick: true })).status).toBe(500);
    expect((await tried({ script })).status).toBe(200);
  });

  test("misses one-minute alerts, and is replaced by the exact count automatically", async () => {
    const { page, faults } = await openPage(browser, daemon.url);
    await page.goto(`${daemon.url}/#editor`);
    await page.getByRole("textbox", { name: "Script" }).click();
    await page.keyboard.insertText(SCRIPT.replace("'cpu'", "'disk'"));
    const first = page.getByText("This is an estimate");
    await first.waitFor();
    const count = async () => Number(await page.locator(".pages-count strong").textContent());
    expect(await count()).toBeLessThan(50);
    await first.waitFor({ state: "detached" });
    expect(await count()).toBe(143);
    expect(faults).toEqual([]);
    await page.close();
  });

  test("stays visible when the exact count fails, which can be retried", async () => {
    const { page } = await openPage(browser, daemon.url);
    const refusal = { error: "16 backtests are waiting", message: "16 backtests are waiting" };
    let asked = 0;
    await page.route(/\/backtests$/, async (route) => {
      const isExact = (route.request().postData() ?? "").includes('"name"');
      if (isExact && asked++ === 0) await route.fulfill({ status: 500, json: refusal });
      else await route.continue();
    });
    await page.goto(`${daemon.url}/#editor`);
    await page.getByRole("textbox", { name: "Script" }).click();
    await page.keyboard.insertText(SCRIPT.replace("'cpu'", "'disk'"));
    await page.getByText("16 backtests are waiting").waitFor();
    await page.getByRole("button", { name: "Run exact count" }).click();
    await page.getByText("This is an estimate").waitFor({ state: "detached" });
    expect(await page.locator(".pages-count strong").textContent()).toBe("143");
    await page.close();
  });

  test("stays visible during the exact count, which can be stopped", async () => {
    const { page, faults } = await openPage(browser, daemon.url);
    const held = Promise.withResolvers<void>();
    let looks = 0;
    await page.route(/\/backtests$/, async (route) => {
      if ((route.request().postData() ?? "").includes('"quick"')) looks++;
      if ((route.request().postData() ?? "").includes('"name"')) await held.promise;
      // The request may have been aborted by now.
      await route.continue().catch(() => {});
    });
    await page.route(/\/backtests\/./, (route) => route.fulfill({ json: { read: 0.5 } }));
    await page.goto(`${daemon.url}/#editor`);
    await page.getByRole("textbox", { name: "Script" }).click();
    await page.keyboard.insertText(SCRIPT);
    await page.getByText("This is an estimate").waitFor();
    expect(await page.locator(".pages-count strong").textContent()).toBe(String(2 * HOSTS));
    await page.locator("progress[value='0.5']").waitFor();
    // The threshold layer is transparent.
    const over = page.locator(".day > svg.thresholds");
    expect(await over.evaluate((one) => getComputedStyle(one).backgroundColor)).toBe(
      "rgba(0, 0, 0, 0)",
    );
    await page.getByRole("button", { name: "Stop" }).click();
    held.resolve();
    await page.getByRole("button", { name: "Run exact count" }).click();
    await page.getByText("This is an estimate").waitFor({ state: "detached" });
    expect(await page.locator(".pages-count strong").textContent()).toBe(String(2 * HOSTS));
    // Stopping and restarting did not request a new estimate.
    expect(looks).toBe(1);
    expect(faults).toEqual([]);
    await page.close();
  });
});
