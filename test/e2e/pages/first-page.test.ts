/** From an empty server to an acknowledged page in Chromium, as a new user would. */

import { describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  accessibilityViolations,
  browserMissing,
  openBrowser,
  openPage,
} from "#scripts/lab/browser.ts";
import { cli } from "#scripts/lab/lab.ts";
import { startLone } from "#scripts/lab/lone-daemon.ts";
import { until } from "#test/support/until.ts";
import { screenshots } from "./screenshots.ts";

/** Generated IDs, types of schemas, kinds in place of services, and unspelled durations. */
const INTERNAL =
  /\/(rota|slack|service)-\d|:anna\b|list of (strings|texts)|\b(smtp|snmptrap|aggregate)\b|\b\d{3,}m?s\b/;

describe.skipIf(browserMissing() !== undefined)("a new user", () => {
  test("gets an acknowledged page without retyping anything or seeing an internal name", async () => {
    const directory = mkdtempSync(join(tmpdir(), "kapacitor-first-page-"));
    const sent = [];
    await using slack = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      async fetch(request) {
        sent.push(await request.text());
        return new Response("ok");
      },
    });
    const daemon = await startLone({
      directory,
      sections: '[alert]\nroute-topics = ["*"]\ntask-topics = true',
    });
    const browser = await openBrowser();
    try {
      const { page, faults } = await openPage(browser, daemon.url);
      const see = (text) => page.getByText(text).first().waitFor();
      const press = (name) => page.getByRole("button", { name, exact: true }).click();
      const follow = (name) => page.getByRole("link", { name, exact: true }).first().click();
      const field = (label) => page.getByLabel(label, { exact: true });
      const check = async (text, name) => {
        await see(text);
        expect(await page.locator("main").innerText()).not.toMatch(INTERNAL);
        expect(await accessibilityViolations(page)).toEqual([]);
        await screenshots(page, `first-${name}`);
      };
      const api = (method, path, body) =>
        fetch(`${daemon.url}/kapacitor/v1${path}`, { method, body });
      const write = (idle) =>
        api(
          "POST",
          "/write?db=telegraf&rp=autogen",
          `cpu,host=db1 usage_idle=${idle}\ncpu,host=db2 usage_idle=80\ncpu,host=web1 usage_idle=2`,
        );

      await page.goto(daemon.url);
      await follow("Add people and a rota");
      await follow("New person");
      await field("Name").fill("Anna");
      await field("Contact method kind").selectOption({ label: "Slack" });
      await field("Member ID").fill("U012AB3CD");
      await check("Slack is not configured yet", "person");
      await press("Configure service");
      await page.getByRole("dialog").getByLabel("URL", { exact: true }).fill(slack.url.href);
      await press("Save and test");
      await check("Test notification sent.", "service");
      await page.getByRole("dialog").getByRole("button", { name: "Close" }).click();
      await page.getByText("Slack is not configured yet").waitFor({ state: "detached" });
      await press("Save");
      await see("Local time");

      await follow("On call");
      await follow("New rota");
      await field("ID").fill("storage");
      await page.getByLabel("Add person").selectOption("anna");
      await press("Save");

      await see("No route or handler uses this rota");

      // The rule is begun before there is a receiver, and survives the detour.
      await write(60);
      await follow("Rules");
      await follow("New rule");
      await see("Waiting for the next values");
      for (const idle of [50, 30, 4]) await write(idle);
      await see("2 of 3 series would fire now");
      await field("Only series with").fill("host=~db.*");
      await field("Summary").fill("The CPU is busy");
      await check("1 of 2 series would fire now", "rule");
      await follow("Add a receiver");
      await press("New receiver");
      await field("Name").fill("pager");
      await press("Save");

      // A colleague adds a receiver while the default route is edited.
      await press("Edit Default route");
      await field("Group wait").fill("1s");
      const { revision } = await (await api("GET", "/alerts/routes/file")).json();
      const edit = { action: "add-receiver", receiver: "drop" };
      expect(
        (await api("PATCH", "/alerts/routes/file", JSON.stringify({ revision, edit }))).ok,
      ).toBe(true);
      await press("Save");
      await see("Wait 1 s");
      await press("Add integration pager");
      await page.getByRole("combobox", { name: "Type" }).selectOption("service:slack");
      await field("Channel or member ID").fill("#ops");
      await check("New integration of pager", "receiver");
      await press("Save");
      await check("as configured on the server #ops", "routes");

      await follow("Rules");
      await follow("New rule");
      expect(await field("Summary").inputValue()).toBe("The CPU is busy");
      await check(/Anna (immediately|after 1 s)/, "rule-again");
      await press("Generate script");
      await field("Summary").waitFor({ state: "detached" });
      await see(/Anna (immediately|after 1 s)/);
      await page.keyboard.press("Control+s");
      await press("Create rule");
      await see("Modified");

      await follow("Silences");
      await press("New silence");
      for (const [matchers, text] of [
        ["host=db-*", "write host=~db-.*"],
        ["host=db1,db2", "write host=~db1|db2"],
        ["host=wbe1", "Did you mean web1?"],
        ["host=~db.*", "Matches the labels of 2 series"],
      ]) {
        await field("Matchers").fill(matchers);
        await see(text);
      }
      await check("but no alert that is firing now", "silence");

      await write(3);
      await until("the page", () =>
        sent.some((one) => /U012AB3CD/.test(one) && /CPU is busy/.test(one)),
      );
      await follow("Alerts");
      await check("The CPU is busy", "alerts");
      await page
        .getByRole("button", { name: /^Acknowledge/ })
        .first()
        .click();
      await field("Your name").fill("Anna");
      await page.keyboard.press("Enter");
      await until(
        "the acknowledgement",
        async () => (await (await api("GET", "/alerts/acks")).json()).acks[0]?.user === "Anna",
      );
      await check(/Anna/, "acknowledged");
      const { events } = await (await api("GET", "/alerts/events?min-level=CRITICAL")).json();
      expect(events.map(({ id }) => id)).toEqual(["cpu_usage_idle:host=db1"]);
      const [{ id, topic }] = events;
      await page.goto(`${daemon.url}/#event?${new URLSearchParams({ topic, id })}`);
      await check("Timeline", "alert");
      const trace = cli("kapacitor", "-url", daemon.url, "alert", "trace", topic, id).stdout;
      expect(trace).toMatch(/ anna +sent /);
      expect(trace).not.toMatch(INTERNAL);

      await follow("Routes");
      await press("Add route drop");
      await field("Matchers").fill("env=staging");
      await check("and go to drop, which notifies nobody", "effects");
      await press("Save");
      await see("sends nothing");
      const labels = { alertname: "Staging", env: "staging", severity: "critical" };
      await api("POST", "/api/v2/alerts", JSON.stringify([{ labels }]));
      await follow("Alerts");
      await check("discarded by a route", "dropped");
      expect(await page.locator(".error-message:not(.unacked-banner)").count()).toBe(0);
      await page
        .getByRole("link", { name: /Staging/ })
        .first()
        .click();
      await check("A route discards the alert", "discarded");
      expect(await page.locator(".statements .failure").count()).toBe(0);
      expect(faults.filter((fault) => !fault.includes("/backtests"))).toEqual([]);
    } finally {
      await Promise.all([browser.close(), daemon.close()]);
      rmSync(directory, { recursive: true });
    }
  });
});
