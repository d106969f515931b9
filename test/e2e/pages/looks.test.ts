/** The marks of the on-call calendar and the long lines of the editor, in Chromium. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DAY_MS } from "#lib/time-units.ts";
import { accessibilityViolations, browserMissing, openPage } from "#scripts/lab/browser.ts";
import { until } from "#test/support/until.ts";
import { openUiFixture, type UiFixture } from "./fixture.ts";

const missing = browserMissing();
const NAMES = ["Anna", "Ben", "Chris", "Dana", "Emil", "Fatima", "Gus", "Hana"];
const dayIn = (days: number): string =>
  new Date(Date.now() + days * DAY_MS).toISOString().slice(0, 10);

describe.skipIf(missing !== undefined)(`the web UI ${missing ?? ""}`, () => {
  let world: UiFixture;
  const api = async (method: string, path: string, body: object): Promise<void> => {
    const init = { method, body: JSON.stringify(body) };
    const response = await fetch(`${world.daemon.url}/kapacitor/v1${path}`, init);
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  };
  beforeAll(async () => {
    world = await openUiFixture(mkdtempSync(join(tmpdir(), "kapacitor-looks-")));
  });
  afterAll(() => world?.close());

  test("gives each person a readable color in both themes, and marks swaps and time off", async () => {
    const people = NAMES.map((name) => name.toLowerCase());
    for (const name of NAMES) {
      const away = name === "Ben" ? [`${dayIn(17)}/${dayIn(19)}`] : [];
      await api("PUT", `/people/${name.toLowerCase()}`, { name, zone: "UTC", away });
    }
    await api("PUT", "/rotas/ops", { zone: "UTC", people, turn: "every 2 days, 09:00" });
    const span = { from: `${dayIn(4)}T12:00:00Z`, until: `${dayIn(5)}T06:00:00Z` };
    await api("POST", "/oncall/swaps", { rota: "ops", who: "hana", user: "hana", ...span });
    for (const colorScheme of ["light", "dark"] as const) {
      const { page } = await openPage(world.browser, world.daemon.url, { colorScheme });
      const colorsOn = async (hash: string, ready: string): Promise<unknown> => {
        await page.goto(`${world.daemon.url}/#${hash}`);
        await page.locator(`${ready} .shift.swapped[aria-label^="Hana covering for"]`).waitFor();
        await page.getByRole("img", { name: "Ben has time off" }).first().waitFor();
        expect(await accessibilityViolations(page)).toEqual([]);
        return page.evaluate(`[...document.querySelectorAll(".calendar-legend .avatar")]
          .map((one) => getComputedStyle(one).backgroundColor)`);
      };
      const colors = (await colorsOn("oncall", "section.rotas")) as readonly string[];
      expect(new Set(colors).size).toBe(NAMES.length);
      expect(await colorsOn("rota?id=ops", ".rota-preview")).toEqual(colors);
      await page.close();
    }
  });

  test("wraps a long line of a script, and keeps each node of the pipeline beside its line", async () => {
    const script = `stream\n|from()\n.measurement('${"long ".repeat(80)}')\n|alert()`;
    await api("POST", "/tasks", { id: "long", script, dbrps: [{ db: "a", rp: "b" }] });
    const { page } = await openPage(world.browser, world.daemon.url);
    await page.goto(`${world.daemon.url}/#editor?id=long`);
    const [line, node] = [
      page.locator(".cm-line").last(),
      page.locator(".pipeline-gutter circle").last(),
    ];
    await until("the node is beside its line", async () => {
      const [text, dot] = await Promise.all([line.boundingBox(), node.boundingBox()]);
      return text !== null && dot !== null && dot.y > text.y && dot.y < text.y + text.height;
    });
    const overflow = page
      .locator(".cm-scroller")
      .evaluate((one) => one.scrollWidth - one.clientWidth);
    expect(await overflow).toBe(0);
    await page.close();
  });
});
