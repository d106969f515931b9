/** Tests view state in the URL, scroll restoration, and that rows do not move under the pointer. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { browserMissing, openPage } from "#scripts/lab/browser.ts";
import { until } from "#test/support/until.ts";
import { openUiFixture, type UiFixture } from "./fixture.ts";

const missing = browserMissing();

describe.skipIf(missing !== undefined)(`navigation ${missing ?? ""}`, () => {
  let world: UiFixture;
  const directory = mkdtempSync(join(tmpdir(), "kapacitor-places-"));
  const api = async (path: string, body: string): Promise<void> => {
    const url = `${world.daemon.url}/kapacitor/v1${path}`;
    const answer = await fetch(url, { method: "POST", body });
    if (!answer.ok) throw new Error(`${path}: ${await answer.text()}`);
  };
  const topOf = async (page: Page, text: string): Promise<number> =>
    Math.round((await page.getByRole("link", { name: text, exact: true }).boundingBox())?.y ?? -1);

  beforeAll(async () => {
    world = await openUiFixture(directory);
    // Use one topic per alert, so that no rows are folded.
    const script = `stream|from().measurement('m').groupBy('host')|alert().id('{{ index .Tags "host" }}')
      .message('{{ .ID }} is full').crit(lambda: "v" > 90.0).warn(lambda: "v" > 50.0).stateChangesOnly()`;
    const dbrps = [{ db: "t", rp: "a" }];
    for (let i = 0; i < 30; i++) {
      const own = script.replace(
        "groupBy('host')",
        `where(lambda: "host" == 'h${i}').groupBy('host')`,
      );
      const task = { id: `t${i}`, type: "stream", status: "enabled", dbrps };
      await api("/tasks", JSON.stringify({ ...task, script: `${own}.topic('t${i}')` }));
    }
    const lines = Array.from({ length: 29 }, (_, i) => `m,host=h${i} v=60`);
    await api("/write?db=t&rp=a", lines.join("\n"));
  });
  afterAll(() => world?.close());

  test("Back restores the list's position, and its URL shows the same view in another tab", async () => {
    const { page, faults } = await openPage(world.browser, world.daemon.url, {
      viewport: { width: 1200, height: 500 },
    });
    await page.goto(`${world.daemon.url}/`);
    await page.getByLabel("Filter").fill("warning");
    await page.getByRole("radio", { name: "topic" }).check({ force: true });
    const link = page.getByRole("link", { name: "h17 is full", exact: true });
    // The list is virtualized, so scroll in steps until the row exists.
    await until("the row is in the lower half of the window", async () => {
      const [box] = await link.evaluateAll((all) => all.map((one) => one.getBoundingClientRect()));
      if (box !== undefined && box.height > 0 && box.y < 400) return true;
      await page.evaluate("scrollBy(0, 100), new Promise(requestAnimationFrame)");
      return box;
    });
    await page.evaluate(`addEventListener("click", ({ target }) => {
      window.pressedAt ??= target.getBoundingClientRect().top;
    }, true)`);
    expect(await page.evaluate("scrollY")).toBeGreaterThan(0);
    const address = page.url();
    await link.click();
    await page.getByRole("heading", { name: "h17 is full" }).waitFor();
    expect(await page.evaluate("scrollY")).toBe(0);
    await page.getByRole("link", { name: "← Alerts" }).click();
    const top = Number(await page.evaluate("pressedAt"));
    await until(`it is where it was, at ${top}`, async () => {
      const now = await topOf(page, "h17 is full");
      return Math.abs(now - top) < 3 || now;
    });
    expect(page.url()).toBe(address);

    const other = await openPage(world.browser, world.daemon.url);
    await other.page.goto(address);
    await other.page.getByRole("link", { name: "h17 is full", exact: true }).waitFor();
    expect(await other.page.getByLabel("Filter").inputValue()).toBe("warning");
    expect(await other.page.getByRole("radio", { name: "topic" }).isChecked()).toBe(true);
    expect([...faults, ...other.faults]).toEqual([]);
    await Promise.all([page.close(), other.page.close()]);
  });

  test("the stale-data warning does not move the row under the pointer", async () => {
    const { page } = await openPage(world.browser, world.daemon.url);
    await page.goto(`${world.daemon.url}/`);
    const row = page.locator(".event", { hasText: "h10 is full" });
    await row.getByRole("button", { name: "Silence" }).hover();
    await page.waitForFunction("document.documentElement.style.overflowAnchor === 'none'");
    const top = await topOf(page, "h10 is full");
    await page.route("**/kapacitor/v1/**", () => {});
    // Measure right after the warning appears, because a later re-render would hide a jump.
    const after = await page.evaluate(`(async () => {
      const frame = () => new Promise(requestAnimationFrame);
      while (!document.body.textContent.includes("responding slowly")) await frame();
      await frame();
      const link = [...document.links].find(({ textContent }) => textContent === "h10 is full");
      return link.getBoundingClientRect().top;
    })()`);
    expect(Math.abs(Number(after) - top)).toBeLessThan(2);
    await page.close();
  });

  test("rows keep their order under the pointer, and a button reveals new alerts", async () => {
    const { page, faults } = await openPage(world.browser, world.daemon.url);
    await page.goto(`${world.daemon.url}/`);
    const row = page.locator(".event", { hasText: "h5 is full" });
    await row.getByRole("button", { name: "Silence" }).hover();
    const top = await topOf(page, "h5 is full");
    await api("/write?db=t&rp=a", "m,host=h29 v=99\nm,host=h9 v=99");
    await page.getByRole("button", { name: "1 new" }).waitFor();
    await page.getByRole("heading", { name: "2 critical" }).waitFor();
    expect(await topOf(page, "h5 is full")).toBe(top);
    expect(await page.getByRole("link", { name: "h29 is full" }).count()).toBe(0);
    await row.getByRole("button", { name: "Silence" }).click();
    await page.getByText("Matchers", { exact: true }).click();
    await page.getByText("topic=t5", { exact: true }).waitFor();
    await page.getByRole("button", { name: "Cancel" }).click();
    await page.getByRole("button", { name: "1 new" }).click();
    await page.getByRole("link", { name: "h29 is full" }).waitFor();
    expect(faults).toEqual([]);
    await page.close();
  });
});
