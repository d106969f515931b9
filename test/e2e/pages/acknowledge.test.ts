/**
 * Acknowledges alerts in Chromium: singly, in bulk, from the alert details, and with the keyboard.
 */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { accessibilityViolations, browserMissing, openPage } from "#scripts/lab/browser.ts";
import { until } from "#test/support/until.ts";
import { openUiFixture, type UiFixture } from "./fixture.ts";

const missing = browserMissing();
const PHONE = { width: 390, height: 844 };

let world: UiFixture | undefined;
let browser: UiFixture["browser"];
let url = "";

async function api(path: string, body: unknown): Promise<void> {
  const text = typeof body === "string" ? body : JSON.stringify(body);
  const response = await fetch(`${url}/kapacitor/v1${path}`, { method: "POST", body: text });
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
}

const write = (host: string, value: number): Promise<void> =>
  api("/write?db=t&rp=a", `disk,host=${host} v=${value}`);

interface Ack {
  readonly event: string;
  readonly user: string;
  readonly comment: string;
}

async function acks(): Promise<readonly Ack[]> {
  const answer = await fetch(`${url}/kapacitor/v1/alerts/acks`);
  return ((await answer.json()) as { readonly acks: readonly Ack[] }).acks;
}

const holders = async (): Promise<readonly string[]> =>
  (await acks()).map(({ event, user }) => `${event} ${user}`).sort();

describe.skipIf(missing !== undefined)(`acknowledgements ${missing ?? ""}`, () => {
  beforeAll(async () => {
    world = await openUiFixture(mkdtempSync(join(tmpdir(), "kapacitor-holding-")));
    ({ browser } = world);
    ({ url } = world.daemon);
    const options = { url: `http://127.0.0.1:${world.receiver.port}/takes` };
    await api("/tasks", {
      id: "disk",
      type: "stream",
      status: "enabled",
      dbrps: [{ db: "t", rp: "a" }],
      script: `stream|from().measurement('disk').groupBy('host')|alert().id('{{ index .Tags "host" }}')
        .message('{{ .ID }} is full').warn(lambda: "v" > 80.0).crit(lambda: "v" > 90.0).stateChangesOnly().topic('disk')`,
    });
    await api("/alerts/topics/disk/handlers", { id: "ops", kind: "post", options });
    const steps = { after: "15m", repeat: "1h" };
    await api("/alerts/topics/disk/handlers", { id: "pager", kind: "post", options, ...steps });
    for (const host of ["db1", "db2", "db3"]) await write(host, host === "db1" ? 97 : 85);
  });
  afterAll(() => world?.close());

  test("the banner names the unacknowledged critical alert, and the user's name is requested once", async () => {
    const { page, faults } = await openPage(browser, url);
    await page.goto(`${url}/#alerts?by=-`);
    const line = page.locator(".unacked-banner");
    await line.getByText("pager will be notified in 15 min").waitFor();
    expect(await line.textContent()).toContain("db1 is full is unacknowledged.");
    await line.getByRole("button", { name: "Acknowledge", exact: true }).click();
    await page.getByRole("textbox", { name: "Your name" }).fill("Anna");
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.keyboard.press("Enter");
    await line.waitFor({ state: "detached" });
    const row = page.locator(".event", { hasText: "db1 is full" });
    await row.getByText("Acknowledged by Anna").waitFor();
    expect(await holders()).toEqual(["db1 Anna"]);
    await row.getByRole("button", { name: "Unacknowledge" }).click();
    await line.waitFor();
    // The browser has saved the name, so there is no second prompt.
    await row.getByRole("button", { name: "Acknowledge", exact: true }).click();
    await row.getByRole("button", { name: "Unacknowledge" }).waitFor();
    expect(await holders()).toEqual(["db1 Anna"]);
    expect(faults).toEqual([]);
    await page.close();
  });

  test("selected alerts are acknowledged together, and selecting moves no row", async () => {
    const { page, faults } = await openPage(browser, url, { colorScheme: "dark" });
    await page.addInitScript("localStorage.setItem('kapacitor-author', 'Ben')");
    await page.goto(`${url}/#alerts?by=-`);
    const link = page.getByRole("link", { name: "db2 is full" });
    await link.focus();
    const before = await link.boundingBox();
    await page.keyboard.press("x");
    await page.getByText("1 selected").waitFor();
    expect(await link.boundingBox()).toEqual(before);
    await page.getByRole("checkbox", { name: "Select: db3 is full" }).check();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("button", { name: "Acknowledge all", exact: true }).click();
    const ofBen = async () => (await holders()).filter((one) => one.endsWith(" Ben"));
    await until("both are taken", async () => (await ofBen()).length === 2);
    expect(await ofBen()).toEqual(["db2 Ben", "db3 Ben"]);
    await page.getByRole("radio", { name: "assignee" }).check();
    await page.getByRole("heading", { name: "Ben" }).waitFor();
    expect(await page.getByText("No who label").count()).toBe(0);
    expect(faults).toEqual([]);
    await page.close();
  });

  test("acknowledging warns about members that could not be reached", async () => {
    const { page, faults } = await openPage(browser, url);
    await page.addInitScript("localStorage.setItem('kapacitor-author', 'Anna')");
    // Simulate an unreachable topic owner.
    await page.route("**/alerts/acks", async (route) => {
      const response = await route.fetch();
      const answer = (await response.json()) as object;
      await route.fulfill({ response, json: { ...answer, unreached: ["db-7:9092"] } });
    });
    await page.goto(`${url}/#alerts?by=-`);
    await write("db4", 85);
    const row = page.locator(".event", { hasText: "db4 is full" });
    await row.getByRole("button", { name: "Acknowledge", exact: true }).click();
    await page.getByText("db-7:9092 may still send notifications.").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    expect(faults).toEqual([]);
    await page.close();
  });

  test("on a phone, the alert details show the assignee, add a note and reassign the alert", async () => {
    const alerts = ["db2", "db3"].map((event) => ({ topic: "disk", event }));
    await api("/alerts/acks", { alerts, user: "Ben" });
    const { page, faults } = await openPage(browser, url, { viewport: PHONE });
    await page.addInitScript("localStorage.setItem('kapacitor-author', 'Anna')");
    await page.goto(`${url}/#event?topic=disk&id=db2`);
    await page.getByText(/^Acknowledged by Ben at/).waitFor();
    await page.getByLabel("Note").fill("a disk is on its way");
    await page.getByRole("button", { name: "Add" }).click();
    await page.getByText("Anna: a disk is on its way").waitFor();
    await page.getByRole("button", { name: "Assign to me" }).click();
    await page.getByText(/^Acknowledged by you at/).waitFor();
    await page.getByText("pager will not be notified unless the level increases.").waitFor();
    await page.getByRole("button", { name: "Reassign…" }).click();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("button", { name: "pager" }).click();
    await page.getByText(/^Reassigned to pager\./).waitFor();
    await page.getByRole("button", { name: "Keep assigned to me" }).click();
    await page.getByText(/^Acknowledged by you at/).waitFor();
    await page.getByRole("button", { name: "Unacknowledge" }).click();
    await page.getByText(/^Unacknowledged\./).waitFor();
    expect(await page.evaluate("document.documentElement.scrollWidth <= innerWidth")).toBe(true);
    await write("db3", 10);
    await page.goto(`${url}/#event?topic=disk&id=db3`);
    await page
      .getByRole("region", { name: "Assignee" })
      .getByText("Acknowledged by Ben after")
      .waitFor();
    expect(faults).toEqual([]);
    await page.close();
  });

  test("advice about the configuration is shown below the alerts, and not as an error", async () => {
    const options = { url: `http://127.0.0.1:${world?.receiver.port}/takes` };
    await api("/alerts/topics/kapacitor/handlers", { id: "ops", kind: "post", options });
    const { page } = await openPage(browser, url);
    await page.goto(`${url}/#alerts?by=-`);
    const tip = await page.getByText("all health alerts go to the same receiver").boundingBox();
    const row = await page.locator(".event").last().boundingBox();
    expect(tip?.y).toBeGreaterThan(row?.y ?? Number.NaN);
    expect(await page.locator(".error-message", { hasText: "same receiver" }).count()).toBe(0);
    await page.close();
  });

  test("an orphaned alert can be resolved from its details", async () => {
    await api("/tasks", {
      id: "tape",
      type: "stream",
      status: "enabled",
      dbrps: [{ db: "t", rp: "a" }],
      script:
        "stream|from().measurement('tape')|alert().id('tape').crit(lambda: TRUE).topic('tapes')",
    });
    await api("/write?db=t&rp=a", "tape v=1");
    const { page, faults } = await openPage(browser, url);
    await page.addInitScript("localStorage.setItem('kapacitor-author', 'Anna')");
    await page.goto(`${url}/#event?topic=tapes&id=tape`);
    await page.getByText("Timeline").waitFor();
    expect(await page.getByRole("button", { name: "Resolve" }).count()).toBe(0);
    await fetch(`${url}/kapacitor/v1/tasks/tape`, { method: "DELETE" });
    await page.getByText("No rule will resolve this alert: task tape is gone.").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("button", { name: "Resolve" }).click();
    await page.getByRole("button", { name: "Yes, resolve" }).click();
    await page.getByText("Resolved at").waitFor();
    expect(faults).toEqual([]);
  });

  test("Acknowledge all leaves out the alerts that the filter hides", async () => {
    for (const host of ["web1", "web2", "hidden"]) await write(host, 97);
    const { page } = await openPage(browser, url, {});
    await page.addInitScript("localStorage.setItem('kapacitor-author', 'Carla')");
    await page.goto(`${url}/#alerts?q=${encodeURIComponent("host=~web.*")}`);
    await page
      .locator(".unacked-banner")
      .getByRole("button", { name: "Acknowledge all 2" })
      .click();
    const ofCarla = async () => (await holders()).filter((one) => one.endsWith(" Carla"));
    await until("both are acknowledged", async () => (await ofCarla()).length >= 2);
    expect(await ofCarla()).toEqual(["web1 Carla", "web2 Carla"]);
    await page.close();
  });
});
