/** Tests the pages of the Server section in Chromium, with authentication enabled. */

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
  type Watched,
} from "#scripts/lab/browser.ts";
import { addAdmin } from "#scripts/lab/lab.ts";
import { type LoneDaemon, startLone } from "#scripts/lab/lone-daemon.ts";
import { until } from "#test/support/until.ts";

const missing = browserMissing();
const HOSTILE = `<img src=x onerror="document.title='run'">'"\u202egnp`;
const SHOWN = HOSTILE.replace("\u202e", "[U+202E]");
const ADMIN = { name: "ann", password: "long-enough" };

let daemon: LoneDaemon;
let browser: Browser;
let watched: Watched;
const directory = mkdtempSync(join(tmpdir(), "kapacitor-server-"));

async function api(method: string, path: string, body?: unknown): Promise<string> {
  const text = typeof body === "string" ? body : JSON.stringify(body);
  const headers = { authorization: `Basic ${btoa(`${ADMIN.name}:${ADMIN.password}`)}` };
  const init = body === undefined ? { method, headers } : { method, headers, body: text };
  const response = await fetch(`${daemon.url}/kapacitor/v1${path}`, init);
  const answer = await response.text();
  if (!response.ok) throw new Error(`${method} ${path}: ${answer}`);
  return answer;
}

describe.skipIf(missing !== undefined)(`pages of the server ${missing ?? ""}`, () => {
  beforeAll(async () => {
    const options = {
      directory,
      http: "  auth-enabled = true",
      sections: "[auth]\n  enabled = true",
    };
    [daemon, browser] = await Promise.all([startLone(options), openBrowser()]);
    addAdmin(daemon.url, ADMIN.name, ADMIN.password);
    await api("POST", "/tasks", {
      id: "logs",
      type: "stream",
      status: "enabled",
      dbrps: [{ db: "t", rp: "a" }],
      script: `stream|from()|log().prefix('${HOSTILE.replaceAll("'", "\\'")}')`,
    });
    watched = await openPage(browser, daemon.url);
    const { page } = watched;
    await page.goto(`${daemon.url}/`);
    await page.getByLabel("Username").fill(ADMIN.name);
    await page.getByLabel("Password").fill(ADMIN.password);
    await page.getByRole("button", { name: "Sign in" }).click();
    await page.getByRole("link", { name: "Server" }).waitFor();
    // The browser logs an error for the 401 before the sign-in.
    watched.faults.length = 0;
  });
  afterAll(async () => {
    await Promise.all([browser?.close(), daemon?.close()]);
    rmSync(directory, { recursive: true, force: true });
  });

  test("the log streams, can be filtered and paused, and stops streaming when the page closes", async () => {
    const { page, faults } = watched;
    await page.getByRole("link", { name: "Server" }).click();
    const lines = page.locator(".log li");
    // Earlier entries are shown immediately.
    await lines.filter({ hasText: "listening" }).first().waitFor();
    await lines.filter({ hasText: "created log session" }).waitFor();
    await api("POST", "/write?db=t&rp=a", "cpu v=1");
    await lines.filter({ hasText: SHOWN }).first().waitFor();
    expect(await page.locator("img").count()).toBe(0);
    expect(await accessibilityViolations(page)).toEqual([]);

    await page.keyboard.press("p");
    await page.getByRole("status").getByText("Paused").waitFor();
    const before = await lines.count();
    await api("POST", "/write?db=t&rp=a", "cpu v=2");
    await page.getByRole("status").getByText("Paused, 1 new line").waitFor();
    expect(await lines.count()).toBe(before);
    await page.keyboard.press("p");
    await until("the new line is shown", async () => (await lines.count()) > before);

    await page.keyboard.press("/");
    await page.keyboard.type("CREATED session");
    await until("one line fits", async () => (await lines.count()) === 1);
    await page.getByRole("radio", { name: "errors" }).check();
    await page.getByText(/^None of the last/).waitFor();

    await page.getByRole("link", { name: "Rules" }).click();
    const count = (text: string): number => daemon.log().split(text).length;
    await until(
      "no session is open",
      () => count("created log session") === count("deleted log session"),
    );
    expect(faults).toEqual([]);
  });

  test("a task's input is recorded, replayed, and deleted after confirmation", async () => {
    const { page, faults } = watched;
    await page.getByRole("link", { name: "Server" }).click();
    await page.getByRole("link", { name: "Recordings" }).click();
    await page.getByText("No recordings yet.").waitFor();
    await page.getByRole("button", { name: "New recording" }).click();
    await page.getByRole("radio", { name: "1 min" }).check();
    await page.getByText("kapacitor record stream -task logs -for 1m").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("button", { name: "Start recording" }).click();
    const [recordings, replays] = [0, 1].map((i) => page.locator(".recordings").nth(i));
    await recordings?.getByText("running").waitFor();
    await api("POST", "/write?db=t&rp=a", "cpu v=3");
    await api("POST", "/write?db=t&rp=a", `cpu v=4 ${Date.now() + 120_000}000000`);
    await recordings?.getByText("finished").waitFor();
    expect(await recordings?.textContent()).toMatch(/logs.*\d+ Btook \d+ s/);

    await recordings?.getByRole("button", { name: "Replay" }).click();
    await page.getByRole("button", { name: "Start replay" }).click();
    await replays?.getByText("finished").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);

    await recordings?.getByRole("button", { name: "Delete" }).click();
    await page.getByRole("button", { name: "Cancel" }).click();
    await recordings?.getByRole("button", { name: "Delete" }).click();
    await page.getByRole("button", { name: "Yes, delete" }).click();
    await page.getByText("No recordings yet.").waitFor();
    expect(JSON.parse(await api("GET", "/recordings"))).toEqual({ recordings: [] });
    expect(faults).toEqual([]);
  });

  test("overrides are shown next to the file's values, and can be reset", async () => {
    const { page, faults } = watched;
    await api("POST", "/config/discord/", { set: { "embed-title": HOSTILE } });
    await api("POST", "/config/smtp/", { set: { password: "geheim" } });
    await page.getByRole("link", { name: "Server" }).click();
    await page.getByRole("link", { name: "Configuration" }).click();
    const changes = page.locator(".overrides li");
    await changes.first().waitFor();
    expect(await changes.allTextContents()).toEqual([
      `discord embed-title${SHOWN}File value: –Reset discord embed-title`,
      "smtp passwordconfiguredFile value: not setReset smtp password",
    ]);
    await page.getByText("kapacitor config reset discord embed-title").waitFor();
    expect(await page.locator("img").count()).toBe(0);
    await page.getByLabel("Search sections and options").fill("embed-title");
    await page.locator("summary", { hasText: "discord" }).click();
    await page.getByText("(overridden)", { exact: true }).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("button", { name: "Reset discord" }).click();
    await page.getByRole("button", { name: "Yes, reset" }).click();
    await until("one change is left", async () => (await changes.count()) === 1);
    expect(await api("GET", "/config/discord/")).toContain('"embed-title":""');
    expect(await page.content()).not.toContain("geheim");
    expect(faults).toEqual([]);
  });

  test("an administrator creates, edits and removes a user; other users cannot see the page", async () => {
    const { page, faults } = watched;
    await page.getByRole("link", { name: "Server" }).click();
    await page.getByRole("link", { name: "Users" }).click();
    await page.getByRole("button", { name: "New user" }).click();
    await page.getByLabel("Username", { exact: true }).fill("bob");
    await page.getByLabel("Password").fill("secret too");
    await page.getByText("kapacitor user add bob -admin=false -permissions read").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("button", { name: "Create user" }).click();
    const line = page.locator(".users li", { hasText: "bob" });
    await line.getByText("Can view rules and alerts", { exact: true }).waitFor();

    const other = await openPage(browser, daemon.url);
    await other.page.goto(`${daemon.url}/#log`);
    await other.page.getByLabel("Username").fill("bob");
    await other.page.getByLabel("Password").fill("secret too");
    await other.page.getByRole("button", { name: "Sign in" }).click();
    await other.page.getByRole("link", { name: "Recordings" }).waitFor();
    expect(await other.page.getByRole("link", { name: "Users" }).count()).toBe(0);
    await other.page.close();

    await line.getByRole("button", { name: "Edit" }).click();
    await line.getByRole("checkbox", { name: "view rules" }).uncheck();
    await line.getByLabel("Writable databases").fill(`telegraf, ${HOSTILE}`);
    await line.getByRole("button", { name: "Save" }).click();
    await line.getByText(`write to ${SHOWN}`).waitFor();
    expect(await page.locator("img").count()).toBe(0);
    expect(await api("GET", "/users/bob")).toContain('"write_points:telegraf"');
    expect(await accessibilityViolations(page)).toEqual([]);

    await line.getByRole("button", { name: "Remove" }).click();
    await line.getByRole("button", { name: "Yes, remove" }).click();
    await line.waitFor({ state: "detached" });
    expect(await api("GET", "/users")).not.toContain("bob");
    expect(faults).toEqual([]);
  });

  test("an administrator creates a token, sees it once, and revokes it", async () => {
    const { page, faults } = watched;
    await page.getByRole("link", { name: "API tokens" }).first().click();
    await page.getByRole("button", { name: "New token" }).click();
    await page.getByLabel("Token name").fill("grafana");
    await page.getByLabel("Expires in").fill("90d");
    await page.getByText("kapacitor token create grafana -permissions read -expires 90d").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("button", { name: "Create token" }).click();
    const token = await page.locator(".new-token code").innerText();
    const headers = { Authorization: `Bearer ${token}` };
    const status = async () =>
      (await fetch(`${daemon.url}/kapacitor/v1/tasks`, { headers })).status;
    expect(await status()).toBe(200);
    await page.reload();
    const line = page.locator(".users li", { hasText: "grafana" });
    await line.getByText("Can view rules and alerts · Expires").waitFor();
    expect(await page.content()).not.toContain(token);
    expect(await accessibilityViolations(page)).toEqual([]);
    await line.getByRole("button", { name: "Revoke" }).click();
    await line.getByRole("button", { name: "Yes, revoke" }).click();
    await line.waitFor({ state: "detached" });
    expect(await status()).toBe(401);
    expect(faults).toEqual([]);
  });

  test("a session survives a restart; when it ends, the user signs in again on the same page", async () => {
    const { page } = watched;
    await page.getByRole("link", { name: "Users" }).click();
    await page.locator(".users li", { hasText: ADMIN.name }).waitFor();
    // Block other requests, so that the session request is the one that detects the expiry.
    const others = /\/kapacitor\/v1\/(?!sessions)/;
    await page.route(others, (route) => route.abort());
    await daemon.restart();
    const session = () =>
      page.evaluate(async () => {
        const headers = { "X-Kapacitor-Page": "1" };
        return (await fetch("kapacitor/v1/sessions", { headers })).json();
      });
    expect((await session()).name).toBe(ADMIN.name);
    // The new hash ends the session, although the password is the same.
    await api("PATCH", `/users/${ADMIN.name}`, { password: ADMIN.password });
    await page.evaluate(() => document.dispatchEvent(new Event("visibilitychange")));
    await page.getByText("Your session has expired").waitFor();
    await page.unroute(others);
    await page.getByLabel("Username").fill(ADMIN.name);
    await page.getByLabel("Password").fill(ADMIN.password);
    await page.getByRole("button", { name: "Sign in" }).click();
    await page.locator(".users li", { hasText: ADMIN.name }).waitFor();
  });
});
