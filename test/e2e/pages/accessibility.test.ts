/**
 * Progressive loading and accessibility: slow responses, screen readers, keyboard use, large fonts
 * and long names.
 */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { browserMissing, LARGE_FONT, openBrowser, openPage } from "#scripts/lab/browser.ts";
import { until } from "#test/support/until.ts";
import { openUiFixture, type UiFixture } from "./fixture.ts";

const missing = browserMissing();
const API = /\/kapacitor\/v1\//;

const long = (word: string): string => `${word}-`.repeat(60).slice(0, 200);
const PHONE = { width: 360, height: 800 };

let world: UiFixture | undefined;
let daemon: UiFixture["daemon"];
let browser: UiFixture["browser"];

async function api(path: string, body: unknown): Promise<void> {
  const text = typeof body === "string" ? body : JSON.stringify(body);
  const answer = await fetch(`${daemon.url}/kapacitor/v1${path}`, { method: "POST", body: text });
  if (!answer.ok) throw new Error(`${path}: ${await answer.text()}`);
}

const write = (lines: readonly string[]): Promise<void> =>
  api("/write?db=t&rp=a", lines.join("\n"));

/** Blocks API responses. The returned function releases those whose URL contains a string. */
async function held(page: Page): Promise<(part: string) => void> {
  const waiting = new Map<string, PromiseWithResolvers<void>>();
  const gateOf = (part: string): PromiseWithResolvers<void> => {
    const gate = waiting.get(part) ?? Promise.withResolvers<void>();
    waiting.set(part, gate);
    return gate;
  };
  const parts = ["/sessions", "/alerts/events", "/alerts/health", "/cluster", "/tasks"];
  await page.route(API, async (route) => {
    const part = parts.find((one) => route.request().url().includes(one));
    if (part !== undefined) await gateOf(part).promise;
    // The page may be closed by then.
    await route.continue().catch(() => {});
  });
  return (part) => gateOf(part).resolve();
}

const event = `event?topic=${long("topic")}&id=${long("host")}`;
const PLACES: Readonly<Record<string, string>> = {
  alerts: "is wrong",
  [event]: "Assignee",
  history: "Noisiest alerts",
  silences: "No silences",
  tasks: "task-task",
  [`task?id=${long("task")}`]: "Details",
  handlers: "handler-handler",
  receivers: "handler-handler",
  "check-ins": "No check-ins",
  cluster: "alive",
  morning: "Time range",
  log: "Live",
  config: "Enabled",
};

async function tooWide(page: Page): Promise<readonly string[]> {
  const found: string[] = [];
  for (const [place, word] of Object.entries(PLACES)) {
    await page.goto(`${daemon.url}/#${place}`);
    await page.locator("main").getByText(word).first().waitFor();
    const isWithin = await page.evaluate("document.documentElement.scrollWidth <= innerWidth");
    if (isWithin !== true) found.push(place);
  }
  return found;
}

describe.skipIf(missing !== undefined)(`loading and accessibility ${missing ?? ""}`, () => {
  beforeAll(async () => {
    world = await openUiFixture(mkdtempSync(join(tmpdir(), "kapacitor-pages-")));
    ({ daemon, browser } = world);
    await api("/tasks", {
      id: "disk",
      type: "stream",
      status: "enabled",
      dbrps: [{ db: "t", rp: "a" }],
      script: `stream|from().measurement('disk').groupBy('host')|alert().id('{{ index .Tags "host" }}')
        .message('{{ .ID }} is full').crit(lambda: "v" > 90.0).stateChangesOnly().topic('disk')`,
    });
    await write(["disk,host=db1 v=97"]);
  });
  afterAll(() => world?.close());

  test("the header is shown before styles and scripts have loaded", async () => {
    const { page, faults } = await openPage(browser, daemon.url);
    const gate = Promise.withResolvers<void>();
    await page.route(/\/ui\//, async (route) => {
      await gate.promise;
      await route.continue().catch(() => {});
    });
    await page.goto(`${daemon.url}/`, { waitUntil: "commit" });
    const head = page.locator("#opening");
    await head.waitFor();
    const { height, y } = (await head.boundingBox()) ?? {};
    gate.resolve();
    // The real header replaces the placeholder without a layout shift.
    await page.getByRole("link", { name: "db1 is full" }).waitFor();
    expect(await page.locator("header.frame").boundingBox()).toMatchObject({ height, y });
    expect(await head.count()).toBe(0);
    expect(faults).toEqual([]);
    await page.close();
  });

  test("the layout is shown before any response, and each section as soon as its data arrives", async () => {
    const { page, faults } = await openPage(browser, daemon.url);
    const letThrough = await held(page);
    await page.goto(`${daemon.url}/`);
    await page.getByRole("navigation", { name: "Pages" }).getByText("Silences").waitFor();
    await page.getByText("Connecting to Kapacitor").waitFor();
    letThrough("/sessions");
    await page.getByText("Loading alerts").waitFor();
    letThrough("/alerts/events");
    await page.getByRole("link", { name: "db1 is full" }).waitFor();
    // No handler warning appears before the handlers have loaded.
    expect(await page.getByText("has no handler").count()).toBe(0);
    letThrough("/alerts/health");
    await page.getByText("has no handler").waitFor();

    // After a reload, the page does not wait for the session request.
    await page.unroute(API);
    const letAgain = await held(page);
    await page.reload();
    await page.getByText("Loading alerts").waitFor();
    letAgain("/alerts/events");
    await page.getByRole("link", { name: "db1 is full" }).waitFor();
    expect(faults).toEqual([]);
    await page.close();
  });

  test("new critical alerts are announced on every page, as a count if there are many", async () => {
    const { page } = await openPage(browser, daemon.url);
    // The page does not announce the alerts of its first response.
    const first = page.waitForResponse(/min-level=CRITICAL/);
    await page.goto(`${daemon.url}/#tasks`);
    await (await first).finished();
    await page.getByRole("link", { name: "disk" }).waitFor();
    const said = page.locator("p.unseen[role=status]");
    await write(Array.from({ length: 20 }, (_, i) => `disk,host=storm${i} v=97`));
    await said.getByText("20 new critical alerts.").waitFor();
    await page.close();
  });

  test("closing a form with Escape restores the focus", async () => {
    const { page } = await openPage(browser, daemon.url);
    const focused = (): Promise<unknown> => page.evaluate("document.activeElement.textContent");
    for (const [place, opener] of [
      ["silences", "New silence"],
      ["handlers", "New handler"],
      ["history", "New mark"],
      ["recordings", "New recording"],
    ] as const) {
      await page.goto(`${daemon.url}/#${place}`);
      const way = page.getByText(opener, { exact: true });
      await way.focus();
      await page.keyboard.press("Enter");
      await page.locator("form.silence").waitFor();
      await page.keyboard.press("Escape");
      await page.locator("form.silence").waitFor({ state: "detached" });
      await until(`${opener} has the focus`, async () => (await focused()) === opener);
    }
    await page.close();
  });

  describe("layout", () => {
    beforeAll(async () => {
      await api("/tasks", {
        id: long("task"),
        type: "stream",
        status: "enabled",
        dbrps: [{ db: "t", rp: "a" }],
        script: `stream|from().measurement('m').groupBy('host')|alert().id('{{ index .Tags "host" }}')
        .message('{{ .ID }} is wrong').crit(lambda: "v" > 1).stateChangesOnly().topic('${long("topic")}')`,
      });
      const options = { url: `http://127.0.0.1:${world?.receiver.port}/refuses` };
      const handler = { id: long("handler"), kind: "post", options };
      await api(`/alerts/topics/${long("topic")}/handlers`, handler);
      await api("/write?db=t&rp=a", `m,host=${long("host")} v=3`);
    });

    test("long names do not overflow a phone screen", async () => {
      const { page } = await openPage(browser, daemon.url, { viewport: PHONE });
      expect(await tooWide(page)).toEqual([]);
      await page.close();
    });

    test("a 200% font size does not overflow the window, even on a phone", async () => {
      const large = await openBrowser(LARGE_FONT);
      for (const viewport of [PHONE, { width: 1440, height: 900 }]) {
        const { page } = await openPage(large, daemon.url, { viewport });
        expect(await tooWide(page)).toEqual([]);
        await page.close();
      }
      await large.close();
    });

    test("the editor's styles do not leak into other pages", async () => {
      const { page } = await openPage(browser, daemon.url, { viewport: PHONE });
      const place = () => page.getByRole("link", { name: "New handler" }).boundingBox();
      await page.goto(`${daemon.url}/#handlers`);
      await page.getByRole("link", { name: "New handler" }).waitFor();
      const before = await place();
      await page.goto(`${daemon.url}/#editor`);
      await page.getByRole("button", { name: "Generate script" }).waitFor();
      await page.goto(`${daemon.url}/#handlers`);
      await page.getByRole("link", { name: "New handler" }).waitFor();
      expect(await place()).toEqual(before);
      await page.close();
    });
  });
});
