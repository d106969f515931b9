/** Tests the main workflows of the compiled binary's web UI in Chromium. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { accessibilityViolations, browserMissing, openPage } from "#scripts/lab/browser.ts";
import { until } from "#test/support/until.ts";
import { openUiFixture, type UiFixture } from "./fixture.ts";

const missing = browserMissing();
const HOSTILE = `<img src=x onerror="document.title='run'">'"\u202egnp`;

let world: UiFixture | undefined;
let daemon: UiFixture["daemon"];
let browser: UiFixture["browser"];
let receiver: UiFixture["receiver"];
const directory = mkdtempSync(join(tmpdir(), "kapacitor-pages-"));

async function api(method: string, path: string, body?: unknown): Promise<string> {
  const text = typeof body === "string" ? body : JSON.stringify(body);
  const init = body === undefined ? { method } : { method, body: text };
  const response = await fetch(`${daemon.url}/kapacitor/v1${path}`, init);
  const answer = await response.text();
  if (!response.ok) throw new Error(`${method} ${path}: ${answer}`);
  return answer;
}

const write = (line: string): Promise<string> => api("POST", "/write?db=t&rp=a", line);

/** Defines a task that raises alerts in its own topic, with the field `text` as the message. */
const defineTask = (id: string): Promise<string> =>
  api("POST", "/tasks", {
    id,
    type: "stream",
    status: "enabled",
    dbrps: [{ db: "t", rp: "a" }],
    script: `stream|from().measurement('${id}').groupBy(*)|alert().id('{{ .Group }}')
      .message('{{ index .Fields "text" }}').crit(lambda: "v" > 90.0).stateChangesOnly().topic('${id}')`,
  });

const defineHandler = (topic: string, id: string, path: string): Promise<string> =>
  api("POST", `/alerts/topics/${topic}/handlers`, {
    id,
    kind: "post",
    options: { url: `http://127.0.0.1:${receiver.port}${path}` },
  });

describe.skipIf(missing !== undefined)(`pages ${missing ?? ""}`, () => {
  beforeAll(async () => {
    world = await openUiFixture(directory);
    ({ daemon, browser, receiver } = world);
  });
  afterAll(() => world?.close());

  test("the empty state explains how to start; an alert appears, shows its notifications, and is silenced", async () => {
    const { page, faults } = await openPage(browser, daemon.url);
    await page.goto(`${daemon.url}/`);
    await page.getByRole("heading", { name: "No rules yet" }).waitFor();
    await page.getByRole("link", { name: "Create a rule" }).waitFor();

    await defineTask("disk");
    await defineHandler("disk", "ops-channel", "/takes");
    await defineHandler("disk", "oncall-phone", "/refuses");
    await write('disk,host=db1 v=97,text="db1: /var is full"');

    // The alert appears without a reload.
    await page.getByRole("heading", { name: "1 critical" }).waitFor();
    const row = page.locator(".event", { hasText: "db1: /var is full" });
    await row.getByText("oncall-phone").waitFor();
    expect(await row.locator(".outcomes li.failure").textContent()).toContain("oncall-phone");
    expect(await accessibilityViolations(page)).toEqual([]);

    await row.getByRole("link", { name: "db1: /var is full" }).click();
    const answer = await page.getByRole("list", { name: "Notifications" }).textContent();
    expect(answer).toContain("oncall-phone could not be reached");
    expect(answer).toContain("status 400");
    await page.locator(".route-notice").getByText("ops-channel was notified").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);

    await page.getByRole("button", { name: "Silence" }).click();
    await page.getByLabel("Comment").fill("new disk is ordered");
    expect(await page.locator(".silence .go code").textContent()).toContain(
      "kapacitor silence add -for 2h -user browser -comment 'new disk is ordered' topic=disk id=host=db1",
    );
    await page.getByRole("button", { name: /^Silence 1 alert until/ }).click();
    await page.getByText("Silenced by").waitFor();
    expect(await api("GET", "/alerts/silences")).toContain("new disk is ordered");

    await page.getByRole("link", { name: "← Alerts" }).click();
    await page.getByRole("heading", { name: "Silenced 1" }).waitFor();
    await page.getByRole("button", { name: "Expire" }).click();
    await page.getByRole("heading", { name: "1 critical" }).waitFor();
    // The deferred notifications are sent now, but the timeline still shows a single event.
    await page.getByRole("link", { name: "db1: /var is full" }).click();
    await page.getByText("oncall-phone could not be reached").waitFor();
    expect(await page.locator(".steps").getByText("Critical", { exact: true }).count()).toBe(1);
    expect(faults).toEqual([]);
    await page.close();
  });

  test("user-provided names and messages are escaped", async () => {
    const { page, faults } = await openPage(browser, daemon.url);
    await defineTask("odd");
    const tag = HOSTILE.replace(/[ ,=]/g, "\\$&");
    await write(`odd,host=${tag} v=99,text="${HOSTILE.replace(/["\\]/g, "\\$&")}"`);
    await page.goto(`${daemon.url}/#alerts?q=topic:odd`);
    const link = page.locator(".what a").first();
    await link.waitFor();
    const shown = HOSTILE.replace("\u202e", "[U+202E]");
    expect(await link.textContent()).toBe(shown);
    await link.click();
    await page.getByRole("heading", { name: shown }).waitFor();
    expect(await page.locator("img").count()).toBe(0);

    const words = { author: HOSTILE, comment: HOSTILE, duration: "1h" };
    const matchers = [{ name: "tag:x", value: HOSTILE }];
    const made = await api("POST", "/alerts/silences", { ...words, matchers });
    await page.getByRole("link", { name: "Silences" }).click();
    await page.getByText(`${shown}, by ${shown}`).waitFor();
    expect(await page.locator("img").count()).toBe(0);
    await api("DELETE", `/alerts/silences/${(JSON.parse(made) as { id: string }).id}`);
    expect(faults).toEqual([]);
    await page.close();
  });

  test("an alert from Prometheus shows its summary and description once, and links to its runbook", async () => {
    const { page, faults } = await openPage(browser, daemon.url);
    const runbook = "https://wiki.example/slow?team=web#first";
    const annotations = {
      summary: "web1 answers slowly",
      description: "Check the cache.",
      runbook_url: runbook,
    };
    await api("POST", "/api/v2/alerts", [{ labels: { alertname: "Slow" }, annotations }]);
    await page.goto(`${daemon.url}/#event?topic=prometheus&id=alertname%3DSlow`);
    await page.getByRole("heading", { name: "web1 answers slowly", exact: true }).waitFor();
    await page.getByText("Fired once").waitFor();
    const shown = await page.locator("main").innerText();
    expect(shown.match(/web1 answers slowly|Check the cache/g)).toHaveLength(2);
    const link = page.getByRole("link", { name: /^runbook$/i });
    expect(await link.getAttribute("href")).toBe(runbook);
    await api("POST", "/alerts/ends", {
      alerts: [{ topic: "prometheus", event: "alertname=Slow" }],
    });
    expect(faults).toEqual([]);
    await page.close();
  });

  test("the Silences, Tasks, Handlers and Cluster pages work without console or accessibility errors", async () => {
    const { page, faults } = await openPage(browser, daemon.url, { colorScheme: "dark" });
    await api("POST", "/tasks", {
      id: "last",
      type: "stream",
      status: "enabled",
      dbrps: [{ db: "t", rp: "a" }],
      script: "stream|from().measurement('disk').groupBy('host')|httpOut('newest')",
    });
    await write('disk,host=db1 v=96,text="db1: /var is full"');

    await page.goto(`${daemon.url}/#silences`);
    await page.getByRole("button", { name: "New silence" }).click();
    await page.getByLabel("Matchers").fill("topic=disk tag:host=~db.*");
    await page.getByText(/Matches 1 [A-Z]+ alert\./).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("button", { name: /^Silence 1 alert until/ }).click();
    // The heading alone could count an earlier test's silence, because lists are cached for a second.
    const extend = page.getByRole("button", { name: /^Extend .*db\.\*/ });
    await extend.waitFor();
    await page.getByRole("heading", { name: "Active 1" }).waitFor();
    const ends = async () => {
      const { silences } = JSON.parse(await api("GET", "/alerts/silences?status=active")) as {
        readonly silences: readonly { readonly ends: string }[];
      };
      return silences.map((one) => Date.parse(one.ends));
    };
    const [before = 0] = await ends();
    await extend.click();
    await page.getByRole("radio", { name: "1 day" }).check();
    expect(await accessibilityViolations(page)).toEqual([]);
    // Delay the response, to check that Expire only reappears for the extended silence.
    await page.route("**/alerts/silences/*", async (route) => {
      const response = await route.fetch();
      await Bun.sleep(300);
      await route.fulfill({ response });
    });
    await page.getByRole("button", { name: /^Silence until/ }).click();
    await until("it lasts a day longer", async () => {
      const [end = 0, ...others] = await ends();
      return end === before + 86_400_000 && others.length === 0;
    });
    await page.getByRole("button", { name: /^Expire / }).click();
    await page.getByRole("heading", { name: "Active 1" }).waitFor({ state: "detached" });

    await page.getByRole("link", { name: "Rules" }).click();
    await page.getByRole("link", { name: "last" }).click();
    await page.getByRole("cell", { name: "db1", exact: true }).waitFor();
    expect(await page.locator(".flow .name").allTextContents()).toEqual([
      "stream",
      "from",
      "http_out",
    ]);
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("button", { name: "Reset state last" }).click();
    const reset = page.waitForResponse(/\/tasks\/last\/reset$/);
    await page.getByRole("button", { name: "Yes, reset state" }).click();
    expect((await reset).status()).toBe(204);
    await page.getByRole("button", { name: "Disable last" }).click();
    await page.getByRole("button", { name: "Yes, disable" }).click();
    await page.getByText("disabled", { exact: true }).waitFor();

    await page.getByRole("link", { name: "Handlers" }).click();
    const line = page.locator("li", { hasText: "oncall-phone" });
    await line.getByRole("button", { name: "Send test" }).click();
    await line.getByText("Test failed: post answered with status 400").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);

    await page.getByRole("link", { name: "Cluster" }).click();
    await page.getByText("(this member)").waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    // The endpoint may have been polled just as its task was disabled.
    expect(faults.filter((fault) => !fault.endsWith("/tasks/last/newest"))).toEqual([]);
    await page.close();
  });

  test("the task list is paginated and searchable", async () => {
    const ids = Array.from({ length: 230 }, (_, i) => `many_${String(i).padStart(3, "0")}`);
    for (const id of ids) {
      const dbrps = [{ db: "t", rp: "a" }];
      await api("POST", "/tasks", { id, type: "stream", dbrps, script: "stream|from()|log()" });
    }
    const { page, faults } = await openPage(browser, daemon.url);
    const asked: string[] = [];
    page.on("request", (request) => asked.push(request.url()));
    await page.goto(`${daemon.url}/#tasks`);
    await page.getByRole("link", { name: "many_000" }).waitFor();
    expect(asked.filter((url) => /limit=-1|offset=200/.test(url))).toEqual([]);
    const search = page.getByLabel("Search rules");
    await search.fill("Y_229");
    await page.getByRole("link", { name: "many_229" }).waitFor();
    expect(await page.getByRole("link", { name: /^many_/ }).count()).toBe(1);
    await search.fill("[no such");
    await page.getByText("No rules match your search.").waitFor();
    await search.fill("");
    await until("the last task is there", async () => {
      await page.evaluate("scrollTo(0, document.body.scrollHeight)");
      return (await page.getByRole("link", { name: "many_229" }).count()) === 1;
    });
    expect(faults).toEqual([]);
    await page.close();
    for (const id of ids) await api("DELETE", `/tasks/${id}`);
  });

  test("the manual is styled and does not violate its content security policy", async () => {
    const { page, faults } = await openPage(browser, daemon.url);
    await page.goto(`${daemon.url}/docs/nodes/alert.md`);
    await page.getByRole("heading", { name: "alert", level: 1 }).waitFor();
    expect(await page.evaluate("getComputedStyle(document.body).margin")).toBe("0px");
    await page.getByRole("searchbox").fill("backups");
    await page.keyboard.press("Enter");
    await page.getByRole("link", { name: "Operations: Backup and restore" }).waitFor();
    expect(faults).toEqual([]);
    await page.close();
  });

  test("the UI works under a reverse proxy's path prefix", async () => {
    const proxy = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      fetch: (request) => {
        const { pathname, search } = new URL(request.url);
        if (!pathname.startsWith("/kap/")) return new Response("", { status: 404 });
        const { method, headers } = request;
        const target = `${daemon.url}${pathname.slice("/kap".length)}${search}`;
        return fetch(target, { method, headers, decompress: false });
      },
    });
    const origin = `http://127.0.0.1:${proxy.port}`;
    const { page, faults } = await openPage(browser, origin);
    await page.goto(`${origin}/kap/`);
    await page.locator(".event").first().waitFor();
    expect(faults).toEqual([]);
    await page.close();
    await proxy.stop(true);
  });

  test("the page warns while the daemon is down, and recovers when it restarts", async () => {
    const { page } = await openPage(browser, daemon.url, { colorScheme: "dark" });
    await page.goto(`${daemon.url}/`);
    await page.locator(".event").first().waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    const back = daemon.stop();
    await page.getByText("Kapacitor is not responding").waitFor();
    expect(await page.locator(".event").count()).toBeGreaterThan(0);
    await (await back)();
    await page.getByText("Kapacitor is not responding").waitFor({ state: "detached" });
    await write('disk,host=db2 v=97,text="db2 is new"');
    await page.getByRole("link", { name: "db2 is new" }).waitFor();
    await page.close();
  });

  test("ten thousand alerts render only a few rows, and each can be found with the filter", async () => {
    const { page, faults } = await openPage(browser, daemon.url);
    await defineTask("many");
    const lines = Array.from(
      { length: 10_000 },
      (_, i) => `many,host=h${i} v=99,text="h${i} is lost"`,
    );
    await write(lines.join("\n"));
    await page.goto(`${daemon.url}/`);
    await page.getByRole("button", { name: "Show 10,000 alerts" }).click();
    await until("all are counted", async () =>
      (await page.locator("h1").textContent())?.startsWith("10,00"),
    );
    expect(await page.locator(".event").count()).toBeLessThan(200);
    await page.getByRole("button", { name: "Next" }).click();
    await page.getByText("Page 2 of 11.").waitFor();
    await page.keyboard.press("/");
    await page.keyboard.type("h7123");
    await page.getByRole("link", { name: "h7123 is lost" }).waitFor();
    expect(await page.locator(".event").count()).toBe(1);
    // Alerts from before the storm are still found.
    await page.keyboard.press("Control+a");
    await page.keyboard.type("host=db2");
    await page.getByRole("link", { name: "db2 is new" }).waitFor();
    expect(await page.locator(".event").count()).toBe(1);
    expect(faults).toEqual([]);
    await page.close();
  });

  test("the first page takes at most 100 KB", async () => {
    const html = await (await fetch(daemon.url, { headers: { accept: "text/html" } })).text();
    const parts = [...html.matchAll(/(?:href|src)="(ui\/[^"]+)"/g)].map(([, path]) => path ?? "");
    expect(parts.length).toBe(3);
    const sizes = await Promise.all(
      parts.map(async (path) => {
        const answer = await fetch(`${daemon.url}/${path}`, {
          headers: { "accept-encoding": "gzip" },
          decompress: false,
        });
        return (await answer.bytes()).length;
      }),
    );
    expect(sizes.reduce((a, b) => a + b, html.length)).toBeLessThan(100_000);
  });

  test("with authentication enabled, users sign in and out", async () => {
    const { page } = await openPage(browser, daemon.url);
    const start = await daemon.stop();
    const path = join(directory, "kapacitor.conf");
    const before = readFileSync(path, "utf8");
    writeFileSync(
      path,
      `${before.replace("[http]", "[http]\n  auth-enabled = true")}\n[auth]\n  enabled = true\n`,
    );
    await start();
    await api("POST", "/users", { name: "ann", password: "long-secret", type: "admin" });

    await page.context().clearCookies();
    await page.goto(`${daemon.url}/#tasks`);
    await page.getByRole("heading", { name: "Sign in to Kapacitor" }).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    const signIn = async (password: string): Promise<void> => {
      await page.getByLabel("Username").fill("ann");
      await page.getByLabel("Password").fill(password);
      await page.getByRole("button", { name: "Sign in" }).click();
    };
    await signIn("wrong");
    await page.getByText("Incorrect username or password.").waitFor();
    await signIn("long-secret");
    await page.getByRole("heading", { name: "Rules" }).waitFor();
    expect(await page.evaluate("document.cookie")).toBe("");
    const [cookie] = await page.context().cookies();
    expect(cookie).toMatchObject({ httpOnly: true, sameSite: "Strict" });
    await page.getByText("ann", { exact: true }).click();
    await page.getByRole("button", { name: "Sign out" }).click();
    await page.getByRole("heading", { name: "Sign in to Kapacitor" }).waitFor();
    await page.close();
  });
});
