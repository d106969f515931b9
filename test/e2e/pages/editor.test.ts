/** Tests the editor in Chromium, from a new user's first rule to silencing its alert. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import type { Browser, Page } from "playwright-core";
import {
  accessibilityViolations,
  browserMissing,
  openBrowser,
  openPage,
} from "#scripts/lab/browser.ts";
import { type LoneDaemon, startLone } from "#scripts/lab/lone-daemon.ts";
import { until } from "#test/support/until.ts";

const missing = browserMissing();
const HOSTILE = `<img src=x onerror="document.title='run'">`;

let daemon: LoneDaemon;
let browser: Browser;
let receiver: ReturnType<typeof Bun.serve>;
const directory = mkdtempSync(join(tmpdir(), "kapacitor-editor-"));

async function api(method: string, path: string, body?: unknown): Promise<string> {
  const text = typeof body === "string" ? body : JSON.stringify(body);
  const init = body === undefined ? { method } : { method, body: text };
  const response = await fetch(`${daemon.url}/kapacitor/v1${path}`, init);
  const answer = await response.text();
  if (!response.ok) throw new Error(`${method} ${path}: ${answer}`);
  return answer;
}

const MINUTE_S = 60;
const NOON_S = 1_766_232_000;

/** One point per minute, with three peaks of 95 and two of 85. */
function recording(tag: string): Uint8Array<ArrayBuffer> {
  const peaks = [95, 85, 95, 85, 95];
  const lines = Array.from({ length: 500 }, (_, i) => {
    const usage = i % 100 < 10 ? peaks[Math.floor(i / 100)] : 40 + (i % 7);
    return `telegraf\nautogen\ncpu,host=${tag} usage=${usage} ${NOON_S + i * MINUTE_S}000000000\n`;
  });
  return new Uint8Array(gzipSync(lines.join("")));
}

/** Waits until the backtest has finished with this number of alerts. */
const waitForCount = (page: Page, count: number): Promise<void> =>
  until(`${count} alerts`, async () => {
    const [shown, status] = await Promise.all([
      page
        .locator(".pages-count strong")
        .textContent({ timeout: 1000 })
        .catch(() => ""),
      page
        .locator(".result [role=status]")
        .textContent({ timeout: 1000 })
        .catch(() => "?"),
    ]);
    return shown === String(count) && status === "";
  });

/**
 * Uses the keyboard, because `fill` adds inline styles that violate the content security policy.
 */
async function rewrite(page: Page, script: string): Promise<void> {
  await page.getByRole("textbox", { name: "Script" }).click();
  await page.keyboard.press("Control+a");
  await page.keyboard.press("Backspace");
  await page.keyboard.insertText(script);
}

describe.skipIf(missing !== undefined)(`the editor ${missing ?? ""}`, () => {
  beforeAll(async () => {
    mkdirSync(join(directory, "replay"), { recursive: true });
    writeFileSync(join(directory, "replay/yesterday.srpl"), recording("web1"));
    receiver = Bun.serve({ port: 0, hostname: "127.0.0.1", fetch: () => new Response("") });
    [daemon, browser] = await Promise.all([startLone({ directory }), openBrowser()]);
  });
  afterAll(async () => {
    await Promise.all([browser?.close(), daemon?.close(), receiver?.stop(true)]);
    rmSync(directory, { recursive: true, force: true });
  });

  test("a new user writes, backtests and saves a rule, then inspects and silences its alert", async () => {
    const { page, faults } = await openPage(browser, daemon.url);
    await page.goto(`${daemon.url}/`);
    await page.getByRole("heading", { name: "No rules yet" }).waitFor();
    await page.getByRole("link", { name: "Rules" }).click();
    await page.getByRole("link", { name: "New rule" }).click();
    await page.getByRole("heading", { name: "Create a threshold rule" }).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);

    await page.getByLabel("Field").fill("usage");
    await page.getByLabel("Threshold").fill("90");
    await page.getByRole("button", { name: "Generate script" }).click();
    await waitForCount(page, 3);
    expect(await page.locator("#try-title").textContent()).toBe(
      "In the recording yesterday this rule would have fired",
    );
    expect(await accessibilityViolations(page)).toEqual([]);

    // Moving the threshold in the chart updates the script.
    const threshold = page.getByRole("slider", { name: "critical above" });
    await threshold.focus();
    for (let i = 0; i < 2; i++) await page.keyboard.press("Shift+ArrowDown");
    await waitForCount(page, 5);
    const value = Number(await threshold.getAttribute("aria-valuenow"));
    expect(value).toBeLessThan(85);
    await page.getByText(`var crit = ${value}`).waitFor();

    await page.getByRole("button", { name: "Save", exact: true }).click();
    await page.getByText("yesterday this rule would have fired 5 times.").waitFor();
    await page.getByLabel("Rule ID").fill("cpu_busy");
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("button", { name: "Create rule" }).click();
    await page.getByRole("heading", { name: "cpu_busy" }).waitFor();
    await page.getByText("never had data", { exact: true }).waitFor();

    const url = `http://127.0.0.1:${receiver.port}/`;
    await api("POST", "/alerts/topics/cpu/handlers", { id: "ops", kind: "post", options: { url } });
    await api("POST", "/write?db=telegraf&rp=autogen", "cpu,host=web1 usage=97");
    await page.getByRole("link", { name: "Alerts" }).click();
    await page.getByRole("link", { name: "web1: usage is 97" }).click();
    await page.getByRole("heading", { name: "Assignee" }).waitFor();
    await page.getByText("ops was notified").waitFor();
    expect(await page.getByText("ops was notified").count()).toBe(1);
    await page.getByRole("button", { name: "Silence" }).click();
    await page.getByRole("button", { name: /^Silence 1 alert until/ }).click();
    await page.getByText("Silenced by").waitFor();
    expect(faults).toEqual([]);
    await page.close();
  });

  test("the editor suggests fixes, completes names, and shows a diff before saving", async () => {
    const { page, faults } = await openPage(browser, daemon.url, { colorScheme: "dark" });
    const script = `stream
    |from()
        .measurement('cpu')
    |alert()
        .crit(lambda: "usage" > 90)
        .mesage('busy')
        .stateChangesOnly()
        .topic('cpu')
`;
    await api("POST", "/tasks", {
      id: "old",
      type: "stream",
      script: script.replace("mesage", "message"),
      dbrps: [{ db: "telegraf", rp: "autogen" }],
    });
    await page.goto(`${daemon.url}/#tasks`);
    await page.getByRole("link", { name: "old" }).click();
    await page.getByRole("link", { name: "Edit" }).click();
    await waitForCount(page, 3);
    const text = page.getByRole("textbox", { name: "Script" });
    await rewrite(page, script);
    await page.getByText("unknown method or property: mesage").waitFor();
    await page.getByText("Line 6 has an error. Showing the previous result.").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("button", { name: "1 error" }).click();
    await page.keyboard.press("Control+.");
    await page.getByRole("button", { name: "Save", exact: true }).waitFor();

    await page.keyboard.press("End");
    await page.keyboard.press("Enter");
    await page.keyboard.type(".noRe");
    await page.getByRole("option", { name: /noRecoveries/ }).waitFor();
    // CodeMirror ignores keys for a moment after the completion list opens.
    await until("it is taken", async () => {
      await page.keyboard.press("Tab");
      return (await text.textContent())?.includes(".noRecoveries()");
    });
    await waitForCount(page, 3);
    await page.keyboard.press("Control+s");
    await page.getByText("+         .noRecoveries()").waitFor();
    await page.getByRole("button", { name: "Save changes" }).click();
    await page.getByRole("button", { name: "Save changes" }).waitFor({ state: "detached" });
    expect(await api("GET", "/tasks/old")).toContain(".noRecoveries()");

    // Unsaved edits survive navigation, and someone else's change is not silently overwritten.
    await rewrite(page, `// mine\n${script.replace("mesage", "message")}`);
    await page.getByRole("link", { name: "Alerts" }).click();
    await page.getByRole("heading", { level: 1 }).waitFor();
    await page.goBack();
    await page.getByText("// mine").waitFor();
    await api("PATCH", "/tasks/old", {
      script: `// theirs\n${script.replace("mesage", "message")}`,
    });
    await page.getByRole("button", { name: "Discard my changes" }).click();
    await page.getByText("// theirs").waitFor();
    expect(await page.getByText("// mine").count()).toBe(0);
    expect(faults).toEqual([]);
    await page.close();
  });

  test("tag values are escaped, and the editor works under a proxy's path prefix", async () => {
    const tag = HOSTILE.replace(/[ ,=]/g, "\\$&");
    writeFileSync(join(directory, "replay/zz.srpl"), recording(tag));
    await daemon.restart();
    const proxy = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      // On a busy machine, a backtest takes longer than the default of 10 seconds.
      idleTimeout: 0,
      fetch: async (request) => {
        const { pathname, search } = new URL(request.url);
        const { method, headers } = request;
        const target = `${daemon.url}${pathname.slice("/kap".length)}${search}`;
        const body = method === "POST" ? { body: await request.text() } : {};
        return fetch(target, { method, headers, ...body, decompress: false });
      },
    });
    const origin = `http://127.0.0.1:${proxy.port}`;
    const { page, faults } = await openPage(browser, origin);
    await page.goto(`${origin}/kap/#editor?id=cpu_busy`);
    await page.getByLabel("Backtest data").selectOption("r zz");
    await page.getByText("In the recording zz this rule would have fired").waitFor();
    await until("the series is named", async () =>
      (await page.locator(".lanes-by-group title").allTextContents()).includes(`host=${HOSTILE}`),
    );
    expect(await page.locator("img").count()).toBe(0);
    expect(faults).toEqual([]);
    await page.close();
    await proxy.stop(true);
  });
});
