/** Tests the On call page and its planned and immediate swaps in Chromium. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Page } from "playwright-core";
import {
  accessibilityViolations,
  browserMissing,
  LARGE_FONT,
  openBrowser,
  openPage,
} from "#scripts/lab/browser.ts";
import { DISTANT_HANDOFF, HANDOFF_DAY } from "#test/support/distant-handoff.ts";
import { until } from "#test/support/until.ts";
import { openUiFixture, type UiFixture } from "./fixture.ts";

const missing = browserMissing();
const PHONE = { width: 390, height: 844 };
const ROTAS = ["network", "payments", "search", "storage", "support", "web"];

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

interface Turn {
  readonly who: string | null;
  readonly from: string;
  readonly until: string;
}

async function rotaNamed(id: string) {
  const { rotas } = (await api("GET", `/oncall?rota=${id}`)) as {
    readonly rotas: readonly {
      readonly now: Turn;
      readonly turns: readonly Turn[];
      readonly swaps: readonly { readonly id: string; readonly asked: boolean }[];
    }[];
  };
  const [rota] = rotas;
  if (rota === undefined) throw new Error(`no rota ${id}`);
  return rota;
}

const whoHas = async (id: string): Promise<string | null> => (await rotaNamed(id)).now.who;

async function endSwaps(id: string): Promise<void> {
  for (const swap of (await rotaNamed(id)).swaps) await api("DELETE", `/oncall/swaps/${swap.id}`);
}

const isWide = (page: Page): Promise<unknown> =>
  page.evaluate("document.documentElement.scrollWidth <= innerWidth");

const rowOf = (page: Page, rota: string) =>
  page.locator(".rota", { has: page.getByText(rota, { exact: true }).first() });

async function openOnCall(name: string, options: Parameters<typeof openPage>[2] = {}) {
  const opened = await openPage(browser, url, options);
  if (name !== "") {
    await opened.page.addInitScript(`localStorage.setItem('kapacitor-author', '${name}')`);
  }
  await opened.page.goto(`${url}/#oncall`);
  await opened.page.getByRole("heading", { name: "On call", exact: true }).waitFor();
  return opened;
}

describe.skipIf(missing !== undefined)(`on call ${missing ?? ""}`, () => {
  beforeAll(async () => {
    world = await openUiFixture(mkdtempSync(join(tmpdir(), "kapacitor-rotas-")));
    ({ browser } = world);
    ({ url } = world.daemon);
    const ways = [{ kind: "post", options: { url: `http://127.0.0.1:${world.receiver.port}/` } }];
    for (const name of ["Anna", "Ben", "Chris"]) {
      await api("PUT", `/people/${name.toLowerCase()}`, { name, zone: "Europe/Berlin", ways });
    }
    const rota = { zone: "UTC", people: ["anna", "ben", "chris"], turn: DISTANT_HANDOFF };
    for (const id of ROTAS) await api("PUT", `/rotas/${id}`, rota);
  });
  afterAll(() => world?.close());

  test("without rotas, the page explains how to start", async () => {
    const { page, faults } = await openPage(browser, url);
    const nothing = { rotas: [], people: [], problems: [] };
    await page.route(/\/v1\/(oncall|people)/, (route) => route.fulfill({ json: nothing }));
    await page.goto(`${url}/#oncall`);
    await page.getByRole("heading", { name: "No on-call schedules yet" }).waitFor();
    await page.getByRole("link", { name: "New person" }).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    expect(faults).toEqual([]);
    await page.close();
  });

  test("four weeks of six rotas fit on one screen, in both themes", async () => {
    for (const colorScheme of ["light", "dark"] as const) {
      const { page, faults } = await openOnCall("Anna", {
        colorScheme,
        viewport: { width: 1440, height: 900 },
      });
      const last = await rowOf(page, "web").boundingBox();
      expect((last?.y ?? 900) + (last?.height ?? 0)).toBeLessThan(900);
      expect(await page.locator(".day-heads .week").count()).toBe(4);
      await page.getByText(/^You are on call for network until/).waitFor();
      // Only the current user's shifts are highlighted.
      const mine = await page.locator(".shift.mine:not([aria-hidden])").allTextContents();
      expect(new Set(mine)).toEqual(new Set(["Anna"]));
      expect(await accessibilityViolations(page)).toEqual([]);
      expect(await isWide(page)).toBe(true);
      expect(faults).toEqual([]);
      await page.close();
    }
  });

  test("taking over a shift takes two clicks, reassigns its alerts, and can be undone", async () => {
    await api("POST", "/tasks", {
      id: "disk",
      type: "stream",
      status: "enabled",
      dbrps: [{ db: "t", rp: "a" }],
      script: `stream|from().measurement('disk')|alert().id('db1').crit(lambda: "v" > 90.0).topic('disk')`,
    });
    const options = { rota: "storage" };
    await api("POST", "/alerts/topics/disk/handlers", { id: "night", kind: "oncall", options });
    const line = { method: "POST", body: "disk v=97" };
    await fetch(`${url}/kapacitor/v1/write?db=t&rp=a`, line);
    await api("POST", "/alerts/acks", { alerts: [{ topic: "disk", event: "db1" }], user: "Anna" });
    const { page, faults } = await openOnCall("Ben", { viewport: PHONE });
    await page.getByRole("button", { name: "Take over storage" }).click();
    await page.getByText("Also assign the alert db1 from Anna to me").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    expect(await isWide(page)).toBe(true);
    await page.getByRole("button", { name: "Assign to me" }).click();
    await page
      .getByText(/You are on call for storage until/)
      .first()
      .waitFor();
    expect(await whoHas("storage")).toBe("ben");
    const { acks } = (await api("GET", "/alerts/acks")) as {
      readonly acks: readonly { readonly user: string }[];
    };
    expect(acks.map(({ user }) => user)).toEqual(["ben"]);
    await page.getByRole("button", { name: "Undo" }).click();
    await until("Anna has it again", async () => (await whoHas("storage")) === "anna");
    expect(faults).toEqual([]);
    await page.close();
  });

  test("a planned swap takes two clicks and changes no other shift", async () => {
    const { page, faults } = await openOnCall("Anna", { viewport: PHONE });
    const before = (await rotaNamed("web")).turns.map(({ who }) => who);
    await rowOf(page, "web")
      .getByRole("button", { name: new RegExp(`^Ben, web, ${HANDOFF_DAY}`) })
      .first()
      .click();
    await page.getByRole("button", { name: "Assign to Chris" }).click();
    await page.getByText(`Chris is on call for web from ${HANDOFF_DAY}`).waitFor();
    const after = (await rotaNamed("web")).turns.map(({ who }) => who);
    expect(before.slice(0, 4)).toEqual(["anna", "ben", "chris", "anna"]);
    expect(after.slice(0, 4)).toEqual(["anna", "chris", "chris", "anna"]);
    await endSwaps("web");
    expect(faults).toEqual([]);
    await page.close();
  });

  test("a swap of the current shift must be accepted, which works with the keyboard", async () => {
    const { page } = await openOnCall("Anna");
    await page.getByRole("button", { name: "Find cover search" }).focus();
    await page.keyboard.press("Enter");
    // The first candidate has the focus.
    await page.getByRole("button", { name: "Assign to Ben" }).waitFor();
    await page.keyboard.press("Enter");
    await page.getByText(/Ben has been asked/).waitFor();
    expect(await whoHas("search")).toBe("anna");
    const { page: other, faults } = await openOnCall("Ben", { colorScheme: "dark" });
    await other.getByText("Anna asks you to cover search").waitFor();
    expect(await accessibilityViolations(other)).toEqual([]);
    await other.getByRole("button", { name: "Accept" }).focus();
    await other.keyboard.press("Enter");
    await other.getByText("Anna asks you to cover search").waitFor({ state: "detached" });
    expect(await whoHas("search")).toBe("ben");
    await endSwaps("search");
    expect(faults).toEqual([]);
    await Promise.all([page.close(), other.close()]);
  });

  test("a read-only user sees the shifts but no edit controls", async () => {
    const { page, faults } = await openPage(browser, url);
    const guest = { name: "guest", password: "long-secret" };
    await api("POST", "/users", { ...guest, type: "normal", permissions: ["read"] });
    await page.context().clearCookies();
    await page.setExtraHTTPHeaders({ Authorization: `Basic ${btoa("guest:long-secret")}` });
    await page.goto(`${url}/#oncall`);
    await page.getByRole("heading", { name: "On call", exact: true }).waitFor();
    expect(await page.locator(".rota").count()).toBe(ROTAS.length);
    expect(await page.locator("main button").allTextContents()).toEqual([
      "Earlier",
      "Today",
      "Later",
    ]);
    expect(await page.getByRole("link", { name: /^New/ }).count()).toBe(0);
    expect(await accessibilityViolations(page)).toEqual([]);
    const changing: string[] = [];
    page.on("request", (request) => request.method() !== "GET" && changing.push(request.url()));
    await page.goto(`${url}/#rota?id=storage`);
    await page.locator(".rota-preview .shift").first().waitFor();
    await page.goto(`${url}/#person?id=anna`);
    await page.getByRole("heading", { name: "Anna", exact: true }).waitFor();
    expect(await page.locator("main").getByRole("button").count()).toBe(0);
    expect(changing).toEqual([]);
    expect(faults).toEqual([]);
    await page.close();
  });

  test("pages stay readable with long names, a large font and a slow server", async () => {
    const long = { id: "x".repeat(100), name: "Maximiliane".repeat(9) };
    const rota = {
      zone: "UTC",
      people: [long.id, "anna"],
      turn: `daily ${new Date(Date.now() + 12 * 3_600_000).toISOString().slice(11, 13)}:00`,
    };
    await api("PUT", `/people/${long.id}`, { name: long.name, zone: "UTC" });
    await api("PUT", `/rotas/${long.id}`, rota);
    const large = await openBrowser(LARGE_FONT);
    for (const opened of [browser, large]) {
      const { page, faults } = await openPage(opened, url, { viewport: PHONE });
      await page.route("**/kapacitor/v1/oncall?*", async (route) => {
        await Bun.sleep(300);
        await route.continue();
      });
      await page.goto(`${url}/#oncall`);
      await page.getByText("Loading on-call schedules").waitFor();
      await page.getByText(`${long.name} cannot be notified`).first().waitFor();
      expect(await isWide(page)).toBe(true);
      for (const name of ["rota", "person"]) {
        await page.goto(`${url}/#${name}?id=${long.id}`);
        await page.getByRole("button", { name: "Save" }).waitFor();
        expect([name, await isWide(page)]).toEqual([name, true]);
        expect(await accessibilityViolations(page)).toEqual([]);
      }
      expect(faults).toEqual([]);
      await page.close();
    }
    await large.close();
    await api("DELETE", `/rotas/${long.id}`);
    await api("DELETE", `/people/${long.id}`);
  });

  test("on a phone, the navigation shows four pages and lists the others under More", async () => {
    const { page, faults } = await openOnCall("Anna", { viewport: PHONE });
    const nav = page.getByRole("navigation", { name: "Pages" });
    const shown = await nav.getByRole("link").allTextContents();
    expect(shown).toEqual(["Alerts", "On call", "Silences", "History"]);
    await nav.getByText("More").click();
    expect(await accessibilityViolations(page)).toEqual([]);
    await nav.getByRole("link", { name: "Handlers" }).click();
    await page.getByRole("heading", { name: "Handlers", exact: true }).waitFor();
    expect(await nav.getByRole("link").count()).toBe(4);
    expect(faults).toEqual([]);
    await page.close();
  });
});
