/** Creates and edits people and rotas in Chromium. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { accessibilityViolations, browserMissing, openPage } from "#scripts/lab/browser.ts";
import { DISTANT_HANDOFF } from "#test/support/distant-handoff.ts";
import { openUiFixture, type UiFixture } from "./fixture.ts";

const missing = browserMissing();
const PHONE = { width: 390, height: 844 };

let world: UiFixture | undefined;
let browser: UiFixture["browser"];
let url = "";
let receiver = "";

async function api(method: string, path: string, body?: unknown): Promise<unknown> {
  const init = body === undefined ? { method } : { method, body: JSON.stringify(body) };
  const response = await fetch(`${url}/kapacitor/v1${path}`, init);
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${path}: ${text}`);
  return text === "" ? undefined : JSON.parse(text);
}

const isWide = (page: Page): Promise<unknown> =>
  page.evaluate("document.documentElement.scrollWidth <= innerWidth");

const save = (page: Page) => page.getByRole("button", { name: "Save", exact: true });

describe.skipIf(missing !== undefined)(`rotas ${missing ?? ""}`, () => {
  beforeAll(async () => {
    world = await openUiFixture(mkdtempSync(join(tmpdir(), "kapacitor-people-")));
    ({ browser } = world);
    ({ url } = world.daemon);
    receiver = `http://127.0.0.1:${world.receiver.port}`;
    const way = (path: string) => ({ kind: "post", options: { url: `${receiver}${path}` } });
    const ways = [way("/takes")];
    await api("PUT", "/people/anna", { zone: "UTC", ways: [...ways, way("/refuses")] });
    for (const id of ["ben", "chris", "dana"]) {
      await api("PUT", `/people/${id}`, { zone: "UTC", ways });
    }
    const people = ["anna", "ben", "chris"];
    const turn = DISTANT_HANDOFF;
    for (const id of ["storage", "web"])
      await api("PUT", `/rotas/${id}`, { zone: "UTC", people, turn });
    await api("PUT", "/rotas/queue", { zone: "UTC", people: ["dana"], turn });
  });
  afterAll(() => world?.close());

  test("a person gets time off and two contact methods, one of which fails its test", async () => {
    const { page, faults } = await openPage(browser, url);
    await page.goto(`${url}/#person`);
    await page.getByRole("textbox", { name: "Name" }).fill("Anna Berg");
    expect(await page.getByRole("textbox", { name: "ID", exact: true }).inputValue()).toBe(
      "anna-berg",
    );
    await page.getByLabel("Contact method kind").selectOption("post");
    // The server's validation error appears next to the contact method.
    await save(page).click();
    const line = page.locator(".contact-methods > li").first();
    await line.getByRole("alert").waitFor();
    expect(await line.getByRole("alert").textContent()).toContain("url");
    await page.getByLabel("URL", { exact: true }).fill(`${receiver}/takes`);
    await page.getByRole("button", { name: "Done" }).click();
    await page.getByLabel("Contact method kind").selectOption("post");
    await page.getByLabel("URL", { exact: true }).fill(`${receiver}/refuses`);
    await page.getByRole("button", { name: "Add time off" }).click();
    await page.getByLabel("First day", { exact: true }).fill("2031-04-02");
    await page.getByLabel("Last day", { exact: true }).fill("2031-04-09");
    expect(await accessibilityViolations(page)).toEqual([]);
    await save(page).click();
    await page.getByRole("heading", { name: "Anna Berg", exact: true }).waitFor();
    expect(await api("GET", "/people/anna-berg")).toMatchObject({
      name: "Anna Berg",
      away: ["2031-04-02/2031-04-09"],
      ways: [
        { kind: "post", options: { url: `${receiver}/takes` } },
        { kind: "post", after: "3m", options: { url: `${receiver}/refuses` } },
      ],
    });
    const tests = page.getByRole("button", { name: "Send test" });
    await tests.first().click();
    await page.getByText(/^Sent in/).waitFor();
    await tests.last().click();
    await page.getByText(/^Failed: .*400/).waitFor();
    expect(await page.locator(".notification-timeline .failure").count()).toBeGreaterThan(0);
    expect(await accessibilityViolations(page)).toEqual([]);
    expect(faults.filter((fault) => !fault.includes("status of 400"))).toEqual([]);
    await page.close();
  });

  test("the rota form previews its shifts as the user edits it", async () => {
    const { page, faults } = await openPage(browser, url, {
      viewport: PHONE,
      colorScheme: "dark",
    });
    await page.goto(`${url}/#rota`);
    const add = page.getByLabel("Add person");
    for (const id of ["anna", "ben", "chris"]) await add.selectOption(id);
    await page.locator(".rota-preview:not(.stale) .shift").first().waitFor();
    await page.getByRole("button", { name: "Move ben earlier" }).click();
    await page.locator(".rota-preview:not(.stale) .first b", { hasText: "ben" }).waitFor();
    await page.getByRole("textbox", { name: "ID", exact: true }).fill("night");
    expect(await page.locator(".command code").textContent()).toContain(
      "people: [ben, anna, chris]\nturn: weekly, monday 09:00",
    );
    expect(await accessibilityViolations(page)).toEqual([]);
    expect(await isWide(page)).toBe(true);
    await save(page).click();
    await page.getByRole("heading", { name: "night", exact: true }).waitFor();
    expect(await api("GET", "/rotas/night")).toMatchObject({
      people: ["ben", "anna", "chris"],
      turn: "weekly, monday 09:00",
    });
    await page.getByText("The shifts are the same as in the saved rota.").waitFor();
    await page.getByLabel("Monday to Friday, 08:00 to 18:00").check();
    await page.getByText("Nobody is on call outside these hours.").waitFor();
    await page.getByText(/^Shifts change/).waitFor();
    await page.getByLabel("custom").check();
    await page.getByRole("textbox", { name: "Custom hours" }).fill("at night");
    await page
      .locator(".rota-fields")
      .getByText(/"at" is not a weekday/)
      .waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    expect(faults.filter((fault) => !fault.includes("status of 400"))).toEqual([]);
    await page.close();
  });

  test("a rota sends test notifications, has a revocable calendar link, and gets a handler", async () => {
    const { page, faults } = await openPage(browser, url);
    await page.goto(`${url}/#rota?id=storage`);
    await page.getByRole("button", { name: "Send test notifications" }).click();
    await page.getByText("It goes to everybody in this rota").waitFor();
    await page.getByRole("button", { name: "Send now" }).click();
    await page.getByText("1 test failed.").waitFor();
    expect(await page.locator(".test-results li").count()).toBe(4);
    expect(await page.locator(".test-results .failure").first().textContent()).toContain("400");
    await page.getByRole("button", { name: "Create link" }).click();
    const address = page.locator(".command code", { hasText: ".ics" });
    await address.waitFor();
    const calendar = await fetch((await address.textContent()) ?? "");
    expect(await calendar.text()).toContain("BEGIN:VCALENDAR");
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("button", { name: "Revoke calendar link" }).click();
    await page.getByRole("button", { name: "Yes, revoke" }).click();
    await page.getByRole("button", { name: "Create link" }).waitFor();
    await page.goto(`${url}/#handlers?topic=&rota=storage`);
    await page.getByLabel("Topic", { exact: true }).fill("disk");
    await page.getByRole("button", { name: "Create handler" }).click();
    // The form closes.
    await page.getByRole("link", { name: "New handler" }).waitFor();
    expect(await api("GET", "/alerts/topics/disk/handlers/oncall")).toMatchObject({
      kind: "oncall",
      options: { rota: "storage", next: "15m" },
    });
    expect(faults).toEqual([]);
    await page.close();
  });

  test("a person without a contact method for a handler's level is shown as unreachable", async () => {
    const ways = [{ kind: "post", levels: ["CRITICAL"], options: { url: `${receiver}/takes` } }];
    await api("PUT", "/people/eve", { name: "Eve", zone: "UTC", ways });
    await api("PUT", "/rotas/mild", { zone: "UTC", people: ["eve"], turn: DISTANT_HANDOFF });
    const handler = {
      id: "mild",
      kind: "oncall",
      match: "level() <= WARNING",
      options: { rota: "mild" },
    };
    await api("POST", "/alerts/topics/mild/handlers", handler);
    const text = "cannot be notified of warning alerts";
    const { notes, problems } = await api("GET", "/cluster/doctor");
    expect(JSON.stringify(notes)).toContain(text);
    expect(JSON.stringify(problems)).not.toContain(text);
    const { page } = await openPage(browser, url);
    await page.goto(`${url}/#oncall`);
    await page.getByText(`Eve ${text}`).waitFor();
    await page.goto(`${url}/#rota?id=mild`);
    await page.getByRole("button", { name: "Send test notifications" }).click();
    await page.getByRole("button", { name: "Send now" }).click();
    await page.locator(".test-notifications").getByText(`Eve ${text}`).waitFor();
    await page.close();
  });

  test("saving a rota that someone else has changed shows the conflict first", async () => {
    const { page, faults } = await openPage(browser, url);
    await page.goto(`${url}/#rota?id=web`);
    await page.getByLabel("1 day").check();
    const people = ["chris"];
    await api("PUT", "/rotas/web", { zone: "UTC", people, turn: "weekly, friday 10:00" });
    await save(page).click();
    await page.getByText("Someone else changed this while you were editing.").waitFor();
    expect(await page.locator(".edit-conflict pre").textContent()).toContain(
      "turn: weekly, friday 10:00",
    );
    expect(await accessibilityViolations(page)).toEqual([]);
    expect(await api("GET", "/rotas/web")).toMatchObject({ people });
    await page.getByRole("button", { name: "Overwrite" }).click();
    await page.getByText("Saved.").waitFor();
    expect(await api("GET", "/rotas/web")).toMatchObject({ turn: "daily 09:00" });
    expect(faults).toEqual([]);
    await page.close();
  });

  test("a person's last listed shift ends at its handoff, even beyond the four weeks", async () => {
    for (const id of ["eve", "finn"]) await api("PUT", `/people/${id}`, { zone: "UTC" });
    const rota = { zone: "UTC", people: ["eve", "finn"] };
    await api("PUT", "/rotas/long", { ...rota, turn: "every 6 weeks, thursday 09:00" });
    const { page } = await openPage(browser, url, { timezoneId: "UTC" });
    await page.goto(`${url}/#person?id=eve`);
    expect(await page.locator(".upcoming-shifts .when").last().textContent()).toMatch(
      /until Thu .*, 09:00$/,
    );
    // The only person of a rota is on call indefinitely.
    await page.goto(`${url}/#person?id=dana`);
    await page.locator(".upcoming-shifts").getByText("now, until further notice").waitFor();
    await page.close();
  });

  test("the only person of a rota can be deleted only after the rota", async () => {
    const { page, faults } = await openPage(browser, url);
    await page.goto(`${url}/#person?id=dana`);
    const remove = async (name: string): Promise<void> => {
      await page.getByRole("button", { name: `Delete ${name}` }).click();
      await page.getByRole("button", { name: "Yes, delete" }).click();
    };
    await page.getByRole("button", { name: "Delete dana" }).click();
    await page.getByText("They are the only person in queue.").waitFor();
    await page.goto(`${url}/#rota?id=queue`);
    await remove("queue");
    await page.getByRole("heading", { name: "On call", exact: true }).waitFor();
    await page.goto(`${url}/#person?id=dana`);
    await remove("dana");
    await page.getByRole("heading", { name: "On call", exact: true }).waitFor();
    const { people } = (await api("GET", "/people")) as { people: readonly { id: string }[] };
    expect(people.map(({ id }) => id)).not.toContain("dana");
    expect(faults).toEqual([]);
    await page.close();
  });
});
