/** A rule on a metric of Prometheus, in a real Chromium: the metric's name is offered, and the rule is tried on the last day. */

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
import { BINARY } from "#scripts/lab/lab.ts";
import { type LoneDaemon, startLone } from "#scripts/lab/lone-daemon.ts";
import { PrometheusMock } from "#scripts/lab/prometheus-mock.ts";
import { until } from "#test/support/until.ts";

const missing = browserMissing();

describe.skipIf(missing !== undefined)(`a metric of Prometheus ${missing ?? ""}`, () => {
  const directory = mkdtempSync(join(tmpdir(), "kapacitor-prom-page-"));
  const mock = new PrometheusMock();
  let daemon: LoneDaemon;
  let browser: Browser;

  beforeAll(async () => {
    mock.series = [
      { metric: { __name__: "disk_used", host: "db1" }, value: "95" },
      { metric: { __name__: "disk_used", host: "db2" }, value: "10" },
    ];
    // The mock knows no functions.
    mock.answer = ({ params }) => {
      const asked = params.get("query");
      if (asked?.startsWith("max by (host) (") === true) params.set("query", "disk_used");
      if (asked === "load > 1") params.set("query", "load");
      return undefined;
    };
    const sections = `[[prometheus]]\n  url = "${mock.url}"\n`;
    [daemon, browser] = await Promise.all([startLone({ directory, sections }), openBrowser()]);
  });
  afterAll(async () => {
    await Promise.all([browser?.close(), daemon?.close(), mock.close()]);
    rmSync(directory, { recursive: true, force: true });
  });

  test("is offered, becomes a script, and is tried on the last day", async () => {
    const { page, faults } = await openPage(browser, daemon.url);
    await page.goto(`${daemon.url}/#editor`);
    const choice = page.getByLabel("Prometheus metrics");
    await until("the form starts from the only data of the server", () => choice.isChecked());
    const offered = (list: string) => page.locator(`#${list} option`).evaluateAll(valuesOf);
    await page.getByRole("textbox", { name: "Metric or PromQL expression" }).click();
    await page.keyboard.type("disk_use");
    await page.getByText("did you mean disk_used?").waitFor();
    await page.getByRole("option", { name: "disk_used" }).click();
    await until("its labels", async () => (await offered("tags")).join() === "*,host");
    await page.getByLabel("Threshold").fill("90");
    await page.getByText("Nobody, because there is no receiver yet.").waitFor();
    const body = JSON.stringify({
      id: "archive",
      kind: "log",
      options: { path: join(directory, "alerts.log") },
    });
    await fetch(`${daemon.url}/kapacitor/v1/alerts/topics/ops/handlers`, { method: "POST", body });
    await page.getByLabel("Send alerts to").fill("ops");
    await page.getByRole("list", { name: "Who would be notified" }).getByText("archive").waitFor();
    await page.getByLabel("Group by").fill("host");
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("button", { name: "Generate script" }).click();
    await page.getByText("max by (host) (disk_used)").waitFor();
    await until("the count of the engine", async () => {
      const count = page.locator(".pages-count strong");
      return (await count.textContent({ timeout: 1000 }).catch(() => "")) === "1";
    });
    expect(faults).toEqual([]);

    await page.getByRole("textbox", { name: "Script" }).click();
    await page.keyboard.press("Control+a");
    await page.keyboard.press("Backspace");
    await page.keyboard.type("batch|queryProm('disk");
    // A key within a moment of its opening goes to the text.
    await page.getByRole("option", { name: "disk_used" }).click();
    await page.keyboard.type("{");
    await page.getByRole("option", { name: "host" }).waitFor();
  });

  test("a rule whose query fails does not hide the other rules of a backtested file", async () => {
    const path = join(directory, "disks.yml");
    const rules = "[{alert: Broken, expr: broken}, {alert: Full, expr: disk_used == 95, for: 5m}]";
    await Bun.write(path, `groups: [{name: disks, rules: ${rules}}]`);
    const { answer } = mock;
    const refusal = { status: "error", errorType: "bad_data", error: "parse error" };
    mock.answer = ({ params }) =>
      params.get("query") === "broken" ? Response.json(refusal, { status: 400 }) : undefined;
    const command = Bun.spawn([BINARY, "-url", daemon.url, "backtest", path, "-past", "1h"], {
      stderr: "ignore",
    });
    const printed = await command.stdout.text();
    mock.answer = answer;
    expect(printed).toStartWith("disks.Full would have alerted once: 1 WARNING\n");
    expect(printed).toMatch(/^Error in disks.Broken: .*parse error/m);
    expect(await command.exited).toBe(3);
  });

  test("an expression becomes a rule whose alerts have the labels and a rounded value", async () => {
    mock.series.push({ metric: { __name__: "load", host: "web1", dc: "eu" }, value: "3.14159" });
    const { page, faults } = await openPage(browser, daemon.url);
    await page.goto(`${daemon.url}/#editor`);
    await page.getByLabel("Prometheus metrics").check();
    await page.getByRole("textbox", { name: "Metric or PromQL expression" }).click();
    await page.keyboard.insertText("load > 1");
    await page.getByLabel("any result").check();
    await page.getByLabel("Labels").fill("service=shop");
    await page.getByLabel("Send alerts to").fill("load");
    await page.getByRole("button", { name: "Generate script" }).click();
    const editor = page.getByRole("textbox", { name: "Script" });
    await editor.getByText("load > 1").waitFor();
    const script = (await editor.innerText()).replace("every(1m)", "every(1s)");
    const api = `${daemon.url}/kapacitor/v1`;
    await fetch(`${api}/tasks`, {
      method: "POST",
      body: JSON.stringify({ id: "busy", script, status: "enabled" }),
    });
    const alerts = async () =>
      (await (await fetch(`${api}/alerts/events?pattern=load`)).json()).events;
    await until("the alert", async () => (await alerts()).length > 0);
    expect(await alerts()).toMatchObject([
      {
        message: "dc=eu,host=web1,service=shop: busy is 3.14",
        tags: { dc: "eu", host: "web1", service: "shop" },
      },
    ]);
    mock.series.pop();
    await until("the recovery", async () => (await alerts()).every(({ level }) => level === "OK"));
    expect(faults).toEqual([]);
  });
});

const valuesOf = (options: Element[]): string[] =>
  options.map((one) => one.getAttribute("value") ?? "");
