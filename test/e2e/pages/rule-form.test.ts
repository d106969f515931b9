/** The rule form and the editor on Telegraf's data, in a real Chromium. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Browser } from "playwright-core";
import {
  accessibilityViolations,
  browserMissing,
  openBrowser,
  openPage,
} from "#scripts/lab/browser.ts";
import { type LoneDaemon, startLone } from "#scripts/lab/lone-daemon.ts";
import { TelegrafAgent } from "#test/support/telegraf/inputs.ts";
import { until } from "#test/support/until.ts";
import { screenshots } from "./screenshots.ts";

const missing = browserMissing();

describe.skipIf(missing !== undefined)(`the rule form ${missing ?? ""}`, () => {
  const directory = mkdtempSync(join(tmpdir(), "kapacitor-rule-form-"));
  let daemon: LoneDaemon;
  let browser: Browser;

  beforeAll(async () => {
    [daemon, browser] = await Promise.all([startLone({ directory }), openBrowser()]);
    const lines = ["cpu", "http_response", "net"].flatMap((input) =>
      new TelegrafAgent(input, "web1").gather(Date.now()),
    );
    await fetch(`${daemon.url}/write?db=telegraf&rp=autogen`, {
      method: "POST",
      body: lines.join("\n"),
    });
  });
  afterAll(async () => {
    await Promise.all([browser?.close(), daemon?.close()]);
    rmSync(directory, { recursive: true, force: true });
  });

  test("shows the error of a configured Prometheus, instead of waiting for points", async () => {
    await using prometheus = Bun.serve({
      hostname: "127.0.0.1",
      port: 0,
      fetch: () => new Response("storage is down", { status: 503 }),
    });
    const sections = `[[prometheus]]\nurl = "${prometheus.url}"`;
    const empty = await startLone({ directory: mkdtempSync(join(directory, "empty-")), sections });
    try {
      const { page } = await openPage(browser, empty.url);
      await page.goto(`${empty.url}/#editor`);
      await page.getByText("storage is down").waitFor();
      await screenshots(page, "failing-prometheus");
      await page.close();
    } finally {
      await empty.close();
    }
  });

  test("the editor and the rule's page note an ID that all hosts share", async () => {
    const script = `dbrp "d"."r"\nstream|from().groupBy('host')|alert().id('site').crit(lambda: TRUE)`;
    const body = JSON.stringify({ id: "site", script, status: "enabled" });
    await fetch(`${daemon.url}/kapacitor/v1/tasks`, { method: "POST", body });
    for (const name of ["editor", "task"]) {
      const { page } = await openPage(browser, daemon.url);
      await page.goto(`${daemon.url}/#${name}?id=site`);
      await page.getByText("the alert ID 'site' omits host").waitFor();
      await screenshots(page, `note-${name}`);
      await page.close();
    }
  });

  test("chooses defaults for the measurement, and warns of what does not fit the data", async () => {
    const { page } = await openPage(browser, daemon.url);
    await page.goto(`${daemon.url}/#editor`);
    await page.locator('option[value="net"]').waitFor({ state: "attached" });
    await page.getByLabel("Measurement").fill("net");
    const compares = (value: string) =>
      until(value, async () => (await page.getByLabel("Compare").inputValue()) === value);
    await compares("rate");

    await page.getByLabel("Measurement").fill("http_response");
    await compares("value");
    expect(await page.getByLabel("Except these labels").inputValue()).toBe("result, status_code");
    expect(await page.getByLabel("If data is missing").inputValue()).toBe("fire");

    await page.getByLabel("Field").fill("response_tiem");
    await page.getByLabel("Except these labels").fill("result");
    await page.getByText('did you mean "response_time"?').waitFor();
    await page.getByText('the tag "status_code" changes with the status').waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);

    await page.getByRole("button", { name: "Generate script" }).click();
    await page.getByText(".missingData('fire')").waitFor();
    await page
      .getByRole("button", { name: /^line \d+$/ })
      .last()
      .click();
    await page.keyboard.type("//");
    // Only the message still names the field.
    await page.getByText('no field "response_tiem"').waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.close();
  });
});
