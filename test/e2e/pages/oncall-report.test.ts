/** Tests the on-call report and its rule suggestions in Chromium. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { accessibilityViolations, browserMissing, openPage } from "#scripts/lab/browser.ts";
import { until } from "#test/support/until.ts";
import { openUiFixture, type UiFixture } from "./fixture.ts";

const missing = browserMissing();
const MINUTE = 60_000;

const SCRIPT = `dbrp "telegraf"."autogen"

stream
    |from()
        .measurement('cpu')
        .groupBy('host')
    |alert()
        .id('{{ index .Tags "host" }}')
        .message('{{ .ID }} is busy')
        .crit(lambda: "used" > 90.0)
        .stateChangesOnly()
        .topic('cpu')
`;

/** Returns a time zone in which it is now between 03:00 and 04:00. */
function nightZone(): string {
  const ahead = (27 - new Date().getUTCHours()) % 24;
  return ahead <= 12 ? `Etc/GMT-${ahead}` : `Etc/GMT+${24 - ahead}`;
}

let world: UiFixture | undefined;
let browser: UiFixture["browser"];
let url = "";

async function api(method: string, path: string, body?: unknown): Promise<unknown> {
  const init = body === undefined ? { method } : { method, body: JSON.stringify(body) };
  const response = await fetch(`${url}/kapacitor/v1${path}`, init);
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${path}: ${text}`);
  return text === "" ? undefined : JSON.parse(text);
}

async function write(
  host: string,
  used: number,
  minutesAgo: number,
  measurement = "cpu",
): Promise<void> {
  const at = Date.now() - minutesAgo * MINUTE;
  const body = `${measurement},host=${host} used=${used} ${at}000000`;
  const answer = await fetch(`${url}/write?db=telegraf&rp=autogen`, { method: "POST", body });
  expect(answer.status).toBe(204);
}

interface Report {
  readonly alerts: readonly { readonly holder: object | null; readonly ended: string | null }[];
}

const zone = nightZone();

describe.skipIf(missing !== undefined)(`the on-call report ${missing ?? ""}`, () => {
  beforeAll(async () => {
    world = await openUiFixture(mkdtempSync(join(tmpdir(), "kapacitor-morning-")));
    ({ browser } = world);
    ({ url } = world.daemon);
    const options = { url: `http://127.0.0.1:${world.receiver.port}/takes` };
    for (const [id, name] of Object.entries({ anna: "Anna", ben: "Ben" })) {
      await api("PUT", `/people/${id}`, { zone, name, ways: [{ kind: "post", options }] });
    }
    await api("PUT", "/rotas/storage", { zone, people: ["anna", "ben"], turn: "daily 21:00" });
    const night = { id: "night", kind: "oncall", options: { rota: "storage" } };
    await api("POST", "/alerts/topics/cpu/handlers", night);
    await api("POST", "/tasks", { id: "cpu", script: SCRIPT, status: "enabled" });
  });
  afterAll(() => world?.close());

  test("a night without pages shows an empty state", async () => {
    const { page, faults } = await openPage(browser, url, { timezoneId: zone });
    await page.goto(`${url}/#oncall`);
    await page.getByRole("link", { name: "On-call report" }).click();
    await page.getByRole("heading", { name: "No rota paged anybody at night" }).waitFor();
    expect(await page.getByRole("heading", { name: "Incidents", exact: true }).count()).toBe(0);
    expect(await accessibilityViolations(page)).toEqual([]);
    expect(faults).toEqual([]);
    await page.close();
  });

  test("short alerts get a suggested for duration, which opens in the editor", async () => {
    for (const host of ["db1", "db2", "db3"]) await write(host, 97, 12);
    await write("db4", 99, 40);
    const reported = async (): Promise<Report["alerts"]> =>
      ((await api("GET", "/oncall/report")) as Report).alerts;
    await until("all were notified", async () => (await reported()).length === 4);
    const alerts = [{ topic: "cpu", event: "db4" }];
    await api("POST", "/alerts/acks", { alerts, user: "anna", comment: "Old backups again." });
    for (const host of ["db1", "db2", "db3"]) await write(host, 10, 11);
    await write("db4", 10, 5);
    await until("all are over", async () => {
      const alerts = await reported();
      return alerts.every(({ ended }) => ended !== null) && alerts.some((one) => one.holder);
    });

    const { page, faults } = await openPage(browser, url, { timezoneId: zone });
    await page.goto(`${url}/#morning`);
    await page.getByRole("heading", { name: "1 incident with 4 alerts woke 1 person" }).waitFor();
    const story = page.locator(".lines.night > li");
    expect(await story.count()).toBe(1);
    const taken = story.filter({ hasText: "cpu (4 alerts)" });
    expect(await taken.textContent()).toMatch(
      /1 of 4 alerts acknowledged by .* after \d+ s.*resolved after 35 min.*Old backups again\./,
    );
    expect(await page.locator(".night-lanes .awake").count()).toBe(1);
    expect(await page.getByText("for 2 min would leave 1 of 4").count()).toBe(1);
    expect(await page.locator(".ticks i.stays").count()).toBe(1);
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.setViewportSize({ width: 390, height: 844 });
    expect(await page.evaluate("document.documentElement.scrollWidth <= innerWidth")).toBe(true);
    await page.setViewportSize({ width: 1440, height: 900 });

    await page.getByRole("button", { name: "Open in editor" }).click();
    const editor = page.locator(".cm-content");
    await editor.getByText(".for(2m)").waitFor();
    // The change is only a draft.
    expect(await api("GET", "/tasks/cpu?script-format=raw")).toMatchObject({ script: SCRIPT });
    expect(faults.filter((fault) => !fault.includes("status of 400"))).toEqual([]);
    await page.close();
  });

  test("long alerts that needed no action get suggested hours, which open in the editor", async () => {
    const script = SCRIPT.replaceAll("cpu", "cert").replace("is busy", "is old");
    await api("POST", "/tasks", { id: "certificates", script, status: "enabled" });
    const night = { id: "night", kind: "oncall", options: { rota: "storage" } };
    await api("POST", "/alerts/topics/cert/handlers", night);
    const hosts = ["shop", "mail", "wiki"];
    for (const host of hosts) await write(host, 97, 100, "cert");
    const ended = async (): Promise<number> =>
      ((await api("GET", "/oncall/report")) as Report).alerts.filter(({ ended }) => ended !== null)
        .length;
    await until("all were notified", async () => {
      const { alerts } = (await api("GET", "/oncall/report")) as Report;
      return alerts.length === 7;
    });
    for (const host of hosts) await write(host, 10, 5, "cert");
    await until("all are over", async () => (await ended()) === 7);

    const { page } = await openPage(browser, url, { timezoneId: zone });
    await page.goto(`${url}/#morning`);
    const line = page.locator(".lines.cause > li").filter({ hasText: "certificates" });
    await line.getByText("only from 08:00 to 18:00 would leave none of 3").waitFor();
    expect(await line.textContent()).toContain("3 of 3 needed no action at night");
    await line.getByRole("button", { name: "Open in editor" }).click();
    const editor = page.locator(".cm-content");
    await editor.getByText('.startWhen(lambda: hour("time", ').waitFor();
    await page.close();
  });
});
